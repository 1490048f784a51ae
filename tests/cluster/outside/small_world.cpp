// SPDX-License-Identifier: BSD-3-Clause
#include "small_world.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <system_error>

namespace bulwark::cluster_test {

namespace {

using cluster::unique_fd;

void require(bool worked, const std::string& action) {
  if (!worked) throw std::system_error(errno, std::generic_category(), action);
}

unique_fd current_namespace(const char* kind) {
  unique_fd fd{::open((std::string{"/proc/thread-self/ns/"} + kind).c_str(), O_RDONLY | O_CLOEXEC)};
  require(fd.get() >= 0, std::string{"open the namespace "} + kind);
  return fd;
}

void enable_loopback() {
  const unique_fd control{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ifreq loopback{};
  std::strcpy(loopback.ifr_name, "lo");
  loopback.ifr_flags = IFF_UP;
  require(::ioctl(control.get(), SIOCSIFFLAGS, &loopback) == 0, "wake loopback");
}

/// Binds the DNS port of this network namespace.
unique_fd listen_silently() {
  unique_fd server{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(53);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  require(::bind(server.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
          "listen as a name server");
  return server;
}

void write(const std::filesystem::path& file, const std::string& text) { std::ofstream{file} << text; }

void bind_mount(const std::filesystem::path& file, const std::filesystem::path& target) {
  const auto real = std::filesystem::canonical(target);
  require(::mount(file.c_str(), real.c_str(), nullptr, MS_BIND, nullptr) == 0,
          "put a file over " + real.string());
}

}  // namespace

std::string small_world::unavailable_reason() {
  try {
    const small_world probe;
    return {};
  } catch (const std::system_error& problem) {
    return std::string{"namespaces need root (CAP_SYS_ADMIN): "} + problem.what();
  }
}

small_world::small_world()
    : files_{"bulwark-world"},
      network_before_{current_namespace("net")},
      files_before_{current_namespace("mnt")} {
  require(::unshare(CLONE_NEWNET | CLONE_NEWNS) == 0, "make namespaces");
  require(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0, "keep mounts to itself");
  enable_loopback();
  silent_server_ = listen_silently();
  const auto& folder = files_.path();
  write(folder / "resolv.conf", "nameserver 127.0.0.1\noptions timeout:30 attempts:1\n");
  write(folder / "nsswitch.conf", "hosts: files dns\n");
  write(folder / "hosts", "");
  for (const auto* name : {"resolv.conf", "nsswitch.conf", "hosts"})
    bind_mount(folder / name, std::filesystem::path{"/etc"} / name);
}

small_world::~small_world() {
  ::setns(files_before_.get(), CLONE_NEWNS);
  ::setns(network_before_.get(), CLONE_NEWNET);
}

/// Overwrites the file without truncating it. A reader that found it empty would wait for the name server.
void small_world::name_hosts(const std::string& lines) const {
  constexpr std::size_t file_size = 512;
  const auto padded = lines + std::string(file_size - lines.size(), '\n');
  std::fstream{files_.path() / "hosts", std::ios::in | std::ios::out} << padded;
}

}  // namespace bulwark::cluster_test

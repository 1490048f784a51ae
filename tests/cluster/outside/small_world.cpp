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

void require(bool worked, const std::string& what) {
  if (!worked) throw std::system_error(errno, std::generic_category(), what);
}

unique_fd present(const char* kind) {
  unique_fd here{::open((std::string{"/proc/thread-self/ns/"} + kind).c_str(), O_RDONLY | O_CLOEXEC)};
  require(here.get() >= 0, std::string{"open the namespace "} + kind);
  return here;
}

void wake_loopback() {
  const unique_fd any{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ifreq loopback{};
  std::strcpy(loopback.ifr_name, "lo");
  loopback.ifr_flags = IFF_UP;
  require(::ioctl(any.get(), SIOCSIFFLAGS, &loopback) == 0, "wake loopback");
}

/// Where name servers are asked, of this network namespace alone.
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

void put_over(const std::filesystem::path& file, const std::filesystem::path& place) {
  const auto real = std::filesystem::canonical(place);
  require(::mount(file.c_str(), real.c_str(), nullptr, MS_BIND, nullptr) == 0,
          "put a file over " + real.string());
}

}  // namespace

std::string small_world::obstacle() {
  try {
    const small_world tried;
    return {};
  } catch (const std::system_error& problem) {
    return std::string{"namespaces need root (CAP_SYS_ADMIN): "} + problem.what();
  }
}

small_world::small_world()
    : files_{"bulwark-world"}, network_before_{present("net")}, files_before_{present("mnt")} {
  require(::unshare(CLONE_NEWNET | CLONE_NEWNS) == 0, "make namespaces");
  require(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0, "keep mounts to itself");
  wake_loopback();
  silent_server_ = listen_silently();
  const auto& where = files_.path();
  write(where / "resolv.conf", "nameserver 127.0.0.1\noptions timeout:30 attempts:1\n");
  write(where / "nsswitch.conf", "hosts: files dns\n");
  write(where / "hosts", "");
  for (const auto* name : {"resolv.conf", "nsswitch.conf", "hosts"})
    put_over(where / name, std::filesystem::path{"/etc"} / name);
}

small_world::~small_world() {
  ::setns(files_before_.get(), CLONE_NEWNS);
  ::setns(network_before_.get(), CLONE_NEWNET);
}

/// In place and at once: who found the file empty meanwhile would wait for the name server.
void small_world::name_hosts(const std::string& lines) const {
  constexpr std::size_t room = 512;
  const auto all = lines + std::string(room - lines.size(), '\n');
  std::fstream{files_.path() / "hosts", std::ios::in | std::ios::out} << all;
}

}  // namespace bulwark::cluster_test

// SPDX-License-Identifier: BSD-3-Clause
#include "architecture.hpp"

#include <sys/utsname.h>

#include <stdexcept>

#include "bulwark/actors/complaints.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

std::string processor_architecture() {
  utsname system{};
  ::uname(&system);
  return system.machine;
}

bool claim_for_architecture(const std::filesystem::path& data) {
  const auto file = data / "architecture";
  const auto recorded = cluster::read_whole(file).value_or("");
  const auto name = recorded.substr(0, recorded.find('\n'));
  if (name == processor_architecture()) return true;
  if (!name.empty())
    throw std::runtime_error{"the log in " + data.string() + " was written on " + name +
                             " and could give other results on " + processor_architecture() +
                             "; to change the architecture, restore a backup into a new cluster"};
  // A node must be able to start on a full disk.
  contain("recording the architecture", [&] { cluster::write_whole(file, processor_architecture() + '\n'); });
  return false;
}

}  // namespace bulwark::node

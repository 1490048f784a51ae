// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/replica_file.hpp"

#include "bulwark/consensus/crc32c.hpp"
#include "bulwark/consensus/log_store.hpp"
#include "log/checked_text.hpp"
#include "log/disk_identity_store.hpp"
#include "log/simulated_files.hpp"
#include "placement/placement_codec.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr const char* replica_file_name = "replicas";
constexpr std::uint8_t replica_file_version = 1;

}  // namespace

own_disk stored_replica::disk_under(disk_id current_node_disk) const {
  if (current_node_disk == node_disk) return placement::with_identity({}, record).disk;
  return {disk_id{number(record.assigned.disk) ^ number(current_node_disk)}, disk_standing::forgot, {}};
}

replica_file replica_file::load(const std::filesystem::path& log_directory) {
  if (!has_log(log_directory)) return {};
  const auto path = log_directory / replica_file_name;
  const auto contents = path_exists(path) ? read_all(*system_files().open(path, open_mode::read)) : "";
  wire_reader in{contents};
  const auto checksum = in.take<std::uint32_t>();
  in.require(in.good() && checksum == crc32c(std::string_view{contents}.substr(sizeof checksum)));
  in.require(in.take<std::uint8_t>() == replica_file_version);
  replica_file loaded{in.take<std::uint32_t>()};
  while (in.good() && in.left() > 0) {
    auto& replica = loaded.replicas[in.take<std::uint32_t>()];
    in.read(replica.node_disk);
    placement::read(in, replica.record);
  }
  if (!in.good())
    throw log_failure{
        log_error::damaged,
        path.string() +
            ": the file is missing or damaged. If the other nodes are healthy, remove the directory " +
            log_directory.string() + ", and the node will copy its partitions from them"};
  return loaded;
}

void replica_file::save(const std::filesystem::path& log_directory) const {
  std::string body;
  wire_writer out{body};
  out.write(replica_file_version, partition_count);
  for (const auto& [partition, replica] : replicas) {
    out.write(partition, replica.node_disk);
    placement::write(out, replica.record);
  }
  std::string contents;
  wire_writer{contents}.put(crc32c(body));
  system_files().create_directories(log_directory);
  write_whole(log_directory / replica_file_name, contents + body);
}

}  // namespace bulwark::consensus::partitions

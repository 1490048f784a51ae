// SPDX-License-Identifier: BSD-3-Clause
#include <functional>
#include <memory>
#include <utility>

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/core/session_table.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "bulwark/program.hpp"
#include "node/process_end.hpp"
#include "node_assembly.hpp"

namespace bulwark {

namespace {

using consensus::bytes;

/// Returns the snapshot of a store that has never been written to, in format version 2.
bytes unused_store_snapshot() {
  constexpr std::uint8_t version = 2;
  constexpr std::uint64_t revision = 0;
  constexpr std::uint64_t key_count = 0;
  constexpr std::uint64_t keyspace_bytes = sizeof revision + sizeof key_count;
  bytes snapshot;
  consensus::wire_writer{snapshot}.write(version, keyspace_bytes, revision, key_count);
  consensus::session_table{}.save(snapshot);
  return snapshot;
}

/// Passes only the first bytes of a snapshot to the machine, so that a large store is not held in memory.
class prefix_restorer final : public consensus::state_restorer {
 public:
  prefix_restorer(consensus::state_machine& machine, std::size_t bytes_max)
      : machine_{machine}, bytes_max_{bytes_max} {}

  bool take(std::string_view piece) override {
    prefix_ += piece.substr(0, bytes_max_ - prefix_.size());
    return true;
  }

  bool finish() override { return machine_.restore(prefix_); }

 private:
  consensus::state_machine& machine_;
  const std::size_t bytes_max_;
  bytes prefix_;
};

/// Takes the place of the store's state machine. It reads and writes the snapshot of an unused store, so
/// programs with and without the store can open each other's data until a client writes to the store.
class unused_store final : public consensus::state_machine {
 public:
  /// `on_store_data` is called for a command or a snapshot that only the real store can handle.
  explicit unused_store(std::function<void()> on_store_data) : on_store_data_{std::move(on_store_data)} {}

  bytes apply(const bytes& command) override {
    if (!command.empty()) on_store_data_();
    return {};
  }

  bytes query(const bytes& /*question*/) const override { return {}; }
  std::optional<bytes> save() const override { return snapshot_; }

  bool restore(std::string_view saved) override {
    if (saved == snapshot_) return true;
    on_store_data_();
    return false;
  }

  std::unique_ptr<consensus::state_restorer> begin_restore() override {
    return std::make_unique<prefix_restorer>(*this, snapshot_.size() + 1);
  }

 private:
  const std::function<void()> on_store_data_;
  const bytes snapshot_ = unused_store_snapshot();
};

/// The process must exit at once, because its next snapshot would discard the store's data.
void exit_on_store_data() {
  spdlog::critical(
      "the cluster has key-value data, but this program is built without the store; the data is intact: "
      "start the node with a program that calls run_program()");
  node::end_process(node::exit_data);
}

class no_store_service final : public node::primary_service {
 public:
  std::unique_ptr<consensus::state_machine> make_machine() const override {
    return std::make_unique<unused_store>(exit_on_store_data);
  }
};

}  // namespace

int run_program_without_store(int argc, char** argv, const application& app) {
  node::primary_service_factory primary;
  primary.make = [](const node::primary_service_context&) { return std::make_shared<no_store_service>(); };
  primary.store.has_store = false;
  primary.store.make_machine = [] { return std::make_unique<unused_store>([] {}); };
  primary.store.make_replay_machine = [](const std::shared_ptr<consensus::member_board>&) {
    return std::make_unique<unused_store>([] {
      throw std::runtime_error{"the archive has key-value data, but this program is built without the store"};
    });
  };
  return node::run_program_with(primary, argc, argv, app);
}

}  // namespace bulwark

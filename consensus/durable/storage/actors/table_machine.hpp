// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/replicated_machine.hpp"
#include "row_machine.hpp"
#include "storage/shrink_watch.hpp"
#include "storage/storage_status.hpp"

namespace bulwark::consensus::rows {

/// Appends the reply to a query to `out`, in a layout that may be null.
using deferred_reply = std::function<void(const row_view& source, const form_part* layout, std::string& out)>;

/// `read` computes the reply from a row_view.
template <class Read>
[[nodiscard]] deferred_reply reply_from_disk(Read read) {
  return [read = std::move(read)](const row_view& source, const form_part* layout, std::string& out) {
    consensus::detail::append_inspected(out, read(source), layout);
  };
}

/// Wraps the replicated_machine of one of the library's tables, and gives it the rows of its replica.
class table_machine : public state_machine {
 public:
  explicit table_machine(std::unique_ptr<state_machine> machine) : machine_{std::move(machine)} {}

  /// Without this, the table stays in memory. It must come before the first command.
  virtual void attach(row_access& rows, std::shared_ptr<storage_status> status);
  /// Gives up the rows of a table that is being deleted.
  virtual void drop_rows();

  bytes apply(const bytes& command) override;
  bytes query(const bytes& question) const override;
  bool understands() const override { return machine_->understands(); }
  std::optional<bytes> save() const override { return machine_->save(); }
  std::unique_ptr<state_cursor> begin_save() override { return machine_->begin_save(); }
  bool restore(std::string_view saved) override { return machine_->restore(saved); }
  std::unique_ptr<state_restorer> begin_restore() override { return machine_->begin_restore(); }

 protected:
  [[nodiscard]] state_machine& inner() const { return *machine_; }

 private:
  virtual void set_sink(row_sink* sink) = 0;
  virtual void drop_table_rows() = 0;
  /// Returns the real reply to the last query, if that has to read the disk.
  [[nodiscard]] virtual deferred_reply take_deferred() const = 0;
  /// Returns nullopt unless the table has begun to use the disk.
  [[nodiscard]] virtual std::optional<std::uint64_t> disk_bytes() const = 0;

  [[nodiscard]] bool defer(std::string_view empty_reply, deferred_reply append_reply) const;

  const std::unique_ptr<state_machine> machine_;
  row_access* rows_ = nullptr;
  std::shared_ptr<storage_status> status_;
  shrink_watch shrinking_;
};

/// A `Table` has the fields `sink` and `deferred`, and the functions drop_rows() and disk_bytes().
template <class Table>
class typed_table_machine : public table_machine {
 public:
  /// @pre `machine` is a replicated_machine of the table.
  using table_machine::table_machine;

 protected:
  Table& table_ = static_cast<replicated_machine<Table>&>(inner()).state_to_edit();

 private:
  void set_sink(row_sink* sink) override { table_.sink = sink; }
  void drop_table_rows() override { table_.drop_rows(); }
  deferred_reply take_deferred() const override { return std::exchange(table_.deferred, nullptr); }
  std::optional<std::uint64_t> disk_bytes() const override { return table_.disk_bytes(); }
};

}  // namespace bulwark::consensus::rows

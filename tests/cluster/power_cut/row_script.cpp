// SPDX-License-Identifier: BSD-3-Clause
// row_script DIRECTORY runs the workload of rows on RocksDB until it is killed, and prints each slot that it
// finds or has stored. It waits while the disk is full. It exits with 3 after an I/O error, and with 1 if
// rows are wrong or damaged.
#include <iostream>
#include <thread>

#include "row_workload.hpp"
#include "storage/rocks_engine.hpp"
#include "storage/row_import.hpp"

namespace bulwark::consensus::rows::workload {

namespace {

class row_script {
 public:
  explicit row_script(const std::filesystem::path& directory) {
    const row_location location{make_rocks_engine({.cache_bytes = 1u << 20, .file_bytes = 16u << 10}),
                                &system_files(), directory / "rows", "test"};
    until_there_is_space([&] { stored_ = std::make_shared<stored_rows>(location, pending_); });
    steps_ = number(pending_->stored().at);
    static_cast<void>(pending_->restore(slot{steps_}));
    check_rows();
  }

  void run() {
    for (int round = 1;; ++round) {
      std::cout << steps_ << std::endl;
      for (int count = 0; count < 9; ++count) {
        pending_->begin_slot(slot{steps_ + 1});
        write_step(steps_++, *pending_);
        pending_->end_slot();
      }
      pending_->begin_snapshot();
      pending_->on_logged(slot{steps_});
      while (!pending_->is_snapshot_stored()) until_there_is_space([&] { stored_->write_next(); });
      if (round % 11 == 0) replace_by_copy();
    }
  }

 private:
  void replace_by_copy() {
    row_import copy{stored_, 20'000};
    for (row_page page{.next = ""}; page.next; until_there_is_space([&] { copy.add(page.data); }))
      page = read_page(*pending_->stored().rows, {*page.next, std::string{all_names_end}}, 5000);
    until_there_is_space([&] { copy.install(); });
  }

  void check_rows() const {
    if (!has_rows_after(steps_, *pending_->view()))
      throw damaged_row{"these are not the rows of slot " + std::to_string(steps_)};
  }

  void until_there_is_space(const std::function<void()>& action) const {
    for (;;) {
      try {
        return action();
      } catch (const log_failure& failure) {
        if (!may_pass(failure.code())) throw;
      }
      check_rows();
      std::this_thread::sleep_for(std::chrono::milliseconds{2});
    }
  }

  const std::shared_ptr<pending_rows> pending_ =
      std::make_shared<pending_rows>(std::make_shared<change_budget>(1u << 20));
  std::shared_ptr<stored_rows> stored_;
  std::uint64_t steps_ = 0;
};

}  // namespace

}  // namespace bulwark::consensus::rows::workload

int main(int argc, char** argv) try {
  if (argc != 2) return 2;
  bulwark::consensus::rows::workload::row_script{argv[1]}.run();
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  const auto* failure = dynamic_cast<const bulwark::consensus::log_failure*>(&error);
  return failure != nullptr && failure->code() == bulwark::consensus::log_error::failed ? 3 : 1;
}

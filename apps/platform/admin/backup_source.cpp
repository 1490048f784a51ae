// SPDX-License-Identifier: BSD-3-Clause
#include "admin/backup_source.hpp"

#include <cstdlib>
#include <system_error>

#include "bulwark/cluster/failure.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/saved_state.hpp"

namespace bulwark::cluster {

backup_source::backup_source(const store_support& store, std::string file) : file_{std::move(file)} {
  if (file_.empty() || !store.import_file) return;
  try {
    auto imported = store.import_file(file_);
    if (!imported) return;
    auto folder = (std::filesystem::temp_directory_path() / "bulwark-import-XXXXXX").string();
    if (::mkdtemp(folder.data()) == nullptr)
      throw std::system_error{errno, std::generic_category(), "cannot create " + folder};
    folder_.reset(new std::string{folder});
    consensus::named_machines state{std::move(imported), {}};
    const auto cursor = state.begin_backup();
    const auto writer = consensus::make_saved_state_writer(folder + "/backup", "import", consensus::slot{1});
    for (bool has_more = true; has_more;) {
      std::string piece;
      has_more = cursor->next(1u << 20, piece);
      writer->append(piece);
    }
    writer->seal();
    file_ = folder + "/backup";
  } catch (const std::runtime_error& problem) {
    throw failure(exit_code::unhealthy, file_ + ": " + problem.what(), "nothing was imported");
  }
}

void backup_source::folder_remover::operator()(const std::string* folder) const {
  std::error_code ignored;
  std::filesystem::remove_all(*folder, ignored);
  delete folder;
}

}  // namespace bulwark::cluster

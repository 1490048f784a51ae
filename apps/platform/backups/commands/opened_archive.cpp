// SPDX-License-Identifier: BSD-3-Clause
#include "opened_archive.hpp"

#include <iostream>

#include "admin/backup_file.hpp"
#include "backups/node/node_backups.hpp"
#include "backups/node/writer_thread.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/table.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "storage/rocks_engine.hpp"

namespace bulwark::backups {

using cluster::exit_code, cluster::failure;
using consensus::placement::root_index;

opened_archive::opened_archive(const program_data& program, const cluster::restore_request& request)
    : program_{program}, request_{request} {
  explained([this] {
    reader_.emplace(store_.emplace(request_.archive.resolved()));
    point_ = reader_->choose(request_.time_ms);
  });
  if (const auto missed_ms = request_.time_ms.value_or(0) - point_.name.time_ms; missed_ms > 60'000)
    std::cerr << "warning: the last restore point up to the requested time is "
              << cluster::spoken_time(static_cast<double>(missed_ms) / 1000) << " earlier\n";
  const auto& written_by = point_.groups.at(root_index).base.program;
  if (!written_by.empty() && has_own_states(program_.states) && written_by != program_id())
    std::cerr << "warning: the cluster ran another executable at that time; if the commands of a replicated "
                 "state have changed since, use that executable\n";
}

void opened_archive::explained(const std::function<void()>& action) {
  try {
    action();
  } catch (const bad_object& fault) {
    fault_ = fault;
    throw failure{exit_code::unhealthy, fault.what() + advice_after_fault()};
  } catch (const archive_error& problem) {
    throw failure{exit_code::unhealthy, problem.what()};
  } catch (const consensus::log_failure& problem) {
    throw failure{exit_code::unhealthy, problem.what()};
  }
}

std::string opened_archive::advice_after_fault() try {
  auto usable = reader_.value().find_usable(request_.time_ms);
  const bool is_limited = usable && request_.time_ms;
  if (!usable && request_.time_ms) usable = reader_.value().find_usable(std::nullopt);
  if (!usable) return "; no restore point is usable";
  return std::string{"; the newest usable time"} + (is_limited ? " up to the requested one" : "") + " is " +
         cluster::time_text(usable->time_ms);
} catch (const archive_error& problem) {
  return std::string{"; the search for a usable time has failed: "} + problem.what();
}

replay_options opened_archive::options_for(const std::string& scratch) {
  const auto make_service = [this](const std::shared_ptr<consensus::member_board>& members) {
    const auto& store = program_.store;
    auto primary = store.make_replay_machine ? store.make_replay_machine(members) : store.make_machine();
    primary_ = primary.get();
    return with_platform_machines(std::move(primary));
  };
  return {{make_service, program_.states},
          {consensus::rows::make_rocks_engine({}), &consensus::system_files(), scratch, "replay"}};
}

void opened_archive::extract(const std::string& scratch, const std::string& file) {
  explained([&] {
    const auto raised = raiser_for(point_, unix_ms());
    const auto output = consensus::make_saved_state_writer(
        file, "archive", consensus::slot{point_.groups.at(root_index).slot});
    const auto prepare = [&](std::uint32_t group, consensus::group_replay& replay) {
      replay.raise_job_tokens(raised);
      if (group != root_index) return;
      if (program_.store.raise_revision) program_.store.raise_revision(*primary_, raised);
      std::vector commands{consensus::token_floor_request(raised(replay.last_name_token()))};
      if (request_.pauses_work) commands.push_back(cluster::work_pause_command(true));
      output->append(cluster::first_commands_header(commands));
    };
    extract_point(reader_.value(), point_, options_for(scratch), prepare,
                  [&](std::string_view piece) { output->append(piece); });
    output->seal();
  });
}

void opened_archive::replay_root(const std::string& scratch,
                                 const std::function<void(consensus::group_replay&)>& use) {
  explained([&] { replay_group(reader_.value(), point_, root_index, options_for(scratch), use); });
}

std::size_t opened_archive::check_all() {
  auto& reader = reader_.value();
  explained([&] {
    std::optional<restore_point> later_point;
    for (auto name = reader.points().rbegin(); name != reader.points().rend(); ++name) {
      if (later_point && later_point->previous.sequence > name->sequence)
        throw missing_object(later_point->previous.text());
      auto point = read_point(store_.value(), *name);
      // The next point with the same bases needs all the objects that this one does.
      const auto has_same_base = [&](const auto& entry) {
        return later_point && later_point->groups.contains(entry.first) &&
               later_point->groups.at(entry.first).base.id == entry.second.base.id;
      };
      if (!std::ranges::all_of(point.groups, has_same_base)) reader.check(point);
      later_point = std::move(point);
    }
  });
  return reader.points().size();
}

cluster::store_support with_archives(const program_data& program) {
  auto store = program.store;
  store.extract_archive = [program](const cluster::restore_request& request, const std::string& scratch,
                                    const std::string& file) {
    opened_archive archive{program, request};
    archive.extract(scratch, file);
    const auto time_ms = archive.point().name.time_ms;
    std::cerr << "using the restore point of " << cluster::time_text(time_ms);
    if (request.time_ms > time_ms)
      std::cerr << ", which is "
                << cluster::spoken_time(static_cast<double>(*request.time_ms - time_ms) / 1000)
                << " before the requested time";
    std::cerr << '\n';
  };
  return store;
}

}  // namespace bulwark::backups

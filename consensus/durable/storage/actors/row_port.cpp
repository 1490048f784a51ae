// SPDX-License-Identifier: BSD-3-Clause
#include "row_port.hpp"

namespace bulwark::consensus::rows {

void row_port::open(std::shared_ptr<const pending_rows> rows, caf::actor actor) {
  const std::lock_guard guard{mutex_};
  rows_ = std::move(rows);
  actor_ = std::move(actor);
}

std::shared_ptr<const pending_rows> row_port::rows() const {
  const std::lock_guard guard{mutex_};
  return rows_;
}

std::shared_ptr<const row_view> row_port::view() const {
  constexpr long views_max = 1024;
  const auto source = rows();
  auto view = source && ticket_.use_count() <= views_max ? source->view() : nullptr;
  if (!view) return nullptr;
  const auto* const shown = view.get();
  return {std::make_shared<std::pair<std::shared_ptr<const void>, std::shared_ptr<const void>>>(
              std::move(view), ticket_),
          shown};
}

caf::actor row_port::disk_actor() const {
  const std::lock_guard guard{mutex_};
  return actor_;
}

stored_view row_port::stored() const {
  const auto source = rows();
  return source && source->loss().empty() ? source->stored() : stored_view{};
}

slot row_port::logged() const {
  const auto source = rows();
  return source ? source->logged() : slot::none;
}

std::optional<database_usage> row_port::usage() const {
  const auto source = rows();
  const auto database = source ? source->stored().database : nullptr;
  return database ? std::optional{database->usage()} : std::nullopt;
}

}  // namespace bulwark::consensus::rows

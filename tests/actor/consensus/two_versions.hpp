// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "bulwark/actors/compat.hpp"
#include "bulwark/consensus/replicated.hpp"

/// Two versions of one state. The second adds a command, and one field each to `place`, `order` and `book`.
namespace bulwark::test {

namespace first {

struct place {
  std::string id;
  std::uint32_t pieces = 0;
};
struct order {
  std::uint32_t pieces = 0;
};
struct show {
  std::string id;
};
BULWARK_OBJECT(place, BULWARK_FIELD(id), BULWARK_FIELD(pieces))
BULWARK_OBJECT(order, BULWARK_FIELD(pieces))
BULWARK_OBJECT(show, BULWARK_FIELD(id))

struct book {
  using commands = consensus::message_list<place>;
  using queries = consensus::message_list<show>;
  order apply(const place& request) { return all[request.id] = {request.pieces}; }
  [[nodiscard]] order answer(const show& request) const { return all.at(request.id); }
  std::map<std::string, order> all;
};
BULWARK_OBJECT(book, BULWARK_FIELD(all))

}  // namespace first

namespace second {

struct place {
  std::string id;
  std::uint32_t pieces = 0;
  std::string note{};
};
struct order {
  std::uint32_t pieces = 0;
  std::string note = "none";
};
struct show {
  std::string id;
};
struct cancel {
  std::string id;
};
BULWARK_OBJECT(place, BULWARK_FIELD(id), BULWARK_FIELD(pieces), BULWARK_FIELD(note))
BULWARK_OBJECT(order, BULWARK_FIELD(pieces), BULWARK_FIELD(note))
BULWARK_OBJECT(show, BULWARK_FIELD(id))
BULWARK_OBJECT(cancel, BULWARK_FIELD(id))

struct book {
  using commands = consensus::message_list<place, cancel>;
  using queries = consensus::message_list<show>;
  order apply(const place& request) {
    ++seen;
    auto& entry = all[request.id];
    entry.pieces = request.pieces;
    if (!request.note.empty()) entry.note = request.note;
    return entry;
  }
  bool apply(const cancel& request) { return all.erase(request.id) == 1; }
  [[nodiscard]] order answer(const show& request) const { return all.at(request.id); }
  std::map<std::string, order> all;
  std::uint64_t seen = 0;  ///< The first version lacks this counter.
};
BULWARK_OBJECT(book, BULWARK_FIELD(all), BULWARK_FIELD(seen))

}  // namespace second

}  // namespace bulwark::test

CAF_BEGIN_TYPE_ID_BLOCK(two_versions, caf::first_custom_type_id + 1050)
CAF_ADD_TYPE_ID(two_versions, (bulwark::test::first::place))
CAF_ADD_TYPE_ID(two_versions, (bulwark::test::first::order))
CAF_ADD_TYPE_ID(two_versions, (bulwark::test::first::show))
CAF_ADD_TYPE_ID(two_versions, (bulwark::test::second::place))
CAF_ADD_TYPE_ID(two_versions, (bulwark::test::second::order))
CAF_ADD_TYPE_ID(two_versions, (bulwark::test::second::show))
CAF_ADD_TYPE_ID(two_versions, (bulwark::test::second::cancel))
CAF_END_TYPE_ID_BLOCK(two_versions)

// SPDX-License-Identifier: BSD-3-Clause
#include "hosted_table.hpp"

#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/large_state.hpp"
#include "table_replicas.hpp"

namespace bulwark::consensus::keys {

namespace {

/// The layouts of version 5 of a key table, which is the newest that the first cluster version allows.
constexpr std::string_view version_5_layouts =
    "((((848)88[(s((ss8)[(s81)][(s(ss8))]4[([((s88)(ss8)[(s81)]4[(1sss(ss8)84(s88)(88)s)])][(1sss(ss8)84("
    "s88)(88)s)]s88)]))][s][4][(848)]118[(ss(8(ss8)8(88))1)][s]1[s]4(ss8)4181)(18[(848)][((ss8)[(s81)][(s"
    "(ss8))]4[([((s88)(ss8)[(s81)]4[(1sss(ss8)84(s88)(88)s)])][(1sss(ss8)84(s88)(88)s)]s88)])][s][4][(848"
    ")]11[(8(ss8)8(88))][s][(ss8)]41s(888(ss8)88)18111)(ss)1(14)(8888188(44s))((44s)(44s)18[s][(ss8)]4[(s"
    "((ss8)[(s81)][(s(ss8))]4[([((s88)(ss8)[(s81)]4[(1sss(ss8)84(s88)(88)s)])][(1sss(ss8)84(s88)(88)s)]s8"
    "8)]))][<s(8(ss8)8(88))>][<s(8(ss8)8(88))>][(ss8)])(8888188(44s)))((8)([(448)]8)(ss8)([(ss8)])(s8s4)("
    "[(ss8s)][<s8>])(ss48)([(s(ss8)[(s81)])]s[s])()(8888188(44s))((44s))((44s)(44s)18[s][(ss8)]4[(s((ss8)"
    "[(s81)][(s(ss8))]4[([((s88)(ss8)[(s81)]4[(1sss(ss8)84(s88)(88)s)])][(1sss(ss8)84(s88)(88)s)]s88)]))]"
    "[<s(8(ss8)8(88))>][<s(8(ss8)8(88))>][(ss8)]))(([((848)[<s((ss8)[(s81)][(s(ss8))]4[([((s88)(ss8)[(s81"
    ")]4[(1sss(ss8)84(s88)(88)s)])][(1sss(ss8)84(s88)(88)s)]s88)])>])]([<8(848)>])[8]8[<8(8s)>]([<s(8(ss8"
    ")8(88))>]8s)([<8s>]8)([(ss8)][<s4>]84)[<s(ss8)>]88([<s(8(ss8)8(88))>]8s)(8888188(44s))8)))";

}  // namespace

std::unique_ptr<state_cursor> hosted_table::begin_save(const form_part& schema) {
  return consensus::detail::save_with_placement(kept, placement, schema);
}

std::unique_ptr<state_restorer> hosted_table::begin_restore(const form_part& schema) {
  return consensus::detail::restore_with_placement(kept, placement, schema);
}

std::unique_ptr<state_machine> make_table_machine() {
  return std::make_unique<replicated_machine<hosted_table>>();
}

hosted_table* table_in(state_machine& machine) {
  auto* const typed = dynamic_cast<replicated_machine<hosted_table>*>(&machine);
  return typed ? &typed->state_to_edit() : nullptr;
}

replicated_state table_state(std::string name) {
  hold_back_layouts(consensus::detail::forms_of<hosted_table>(), version_5_layouts);
  auto state = replicate<hosted_table>(name);
  state.machine = [name = std::move(name), make = std::move(state.machine)] {
    return share_with_hosts(name, make());
  };
  return state;
}

}  // namespace bulwark::consensus::keys

// SPDX-License-Identifier: BSD-3-Clause
// The code of docs/queries.md, collections.md and exporting.md.
#include "bulwark/consensus/key_changes.hpp"
#include "bulwark/consensus/key_files.hpp"
#include "bulwark/consensus/key_query.hpp"

using namespace bulwark;

namespace documented_ledger {

struct account {
  std::string owner{};
  std::int64_t cents = 0;
};
BULWARK_FIELDS(account)

later<scan_page<account>> overdrawn(const services& names, const std::string& owner,
                                    const std::string& cursor) {
  const auto query = key_query<account>{}.where(&account::owner, owner).below(&account::cents, 0);
  return find_keys(names, "account", query.limit(20).after(cursor));
}

later<done> attach_invoice(const services& names, const std::string& key, const std::string& pdf) {
  return key_files{names, "account", key}.write("invoice.pdf", pdf, "application/pdf");
}

later<change_page<account>> changes_after(const services& names, const std::string& cursor) {
  return read_changes<account>(names, "account", {.after = cursor, .limit = 1000});
}

}  // namespace documented_ledger

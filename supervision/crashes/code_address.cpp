// SPDX-License-Identifier: BSD-3-Clause
#include "code_address.hpp"

#include <dlfcn.h>
#include <link.h>

namespace bulwark::crashes {

code_address portable_address(std::uintptr_t address) noexcept {
  dl_find_object found{};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the unwinder yields integers
  if (::_dl_find_object(reinterpret_cast<void*>(address), &found) != 0) return {"?", address};
  return {found.dlfo_link_map->l_name, address - found.dlfo_link_map->l_addr};
}

std::uintptr_t local_address(const code_address& code) noexcept {
  struct search {
    const code_address& code;
    std::uintptr_t found = 0;
  } state{code};
  const auto visit = [](dl_phdr_info* module, std::size_t, void* data) {
    auto& wanted = *static_cast<search*>(data);
    if (wanted.code.module != module->dlpi_name) return 0;
    wanted.found = module->dlpi_addr + wanted.code.offset;
    return 1;
  };
  ::dl_iterate_phdr(visit, &state);
  return state.found;
}

}  // namespace bulwark::crashes

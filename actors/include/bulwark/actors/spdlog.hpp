// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// The sources of bulwark include spdlog through this header. It is internal and is not installed.

#include <spdlog/spdlog.h>

// With fmt 9, every source that logs would compile the whole formatting engine again. Later versions of fmt
// avoid that themselves.
#if FMT_VERSION / 10000 == 9
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                                   fmt::format_args, fmt::detail::locale_ref);
#endif

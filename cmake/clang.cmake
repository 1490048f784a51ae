# SPDX-License-Identifier: BSD-3-Clause
# The toolchain file of the builds with clang. By itself, clang takes the C++ library of the system's GCC, which may be too old, so this
# file points it to the library of the g++ in the PATH.
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET libgcc PARENT_PATH gcc_folder)
set(CMAKE_CXX_COMPILER clang++-22 "--gcc-install-dir=${gcc_folder}")

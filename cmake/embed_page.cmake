# SPDX-License-Identifier: BSD-3-Clause
# Writes the C++ file TO, whose page_files() holds what a browser needs of the folder FROM.
cmake_minimum_required(VERSION 4.4)

file(GLOB names RELATIVE "${FROM}" "${FROM}/*.html" "${FROM}/*.css" "${FROM}/*.js" "${FROM}/*.svg")
set(rows "")
foreach(name IN LISTS names)
  file(READ "${FROM}/${name}" digits HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${digits}")
  string(APPEND rows "      {\"/${name}\", \"${bytes}\"},\n")
endforeach()
file(WRITE "${TO}" "#include \"dashboard/page_files.hpp\"

std::span<const bulwark::node::page_file> bulwark::node::page_files() {
  static constexpr page_file all[] = {
${rows}  };
  return all;
}
")

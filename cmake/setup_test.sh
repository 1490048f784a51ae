#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
# Goal: setup.sh asks for the right packages, and builds the sources that it stands beside.
# Method: it is put into a small project of its own, which is built, copied, moved and changed; dpkg-query is told what is installed.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# expect NAME WANTED GOT
failed=0
expect() {
  [[ $2 == "$3" ]] && return
  printf '%s: expected "%s", got "%s"\n' "$1" "$2" "$3"
  failed=1
}

mkdir -p "$scratch/first/cmake"
cp "$here/setup.sh" "$scratch/first/cmake"
cat >"$scratch/first/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 4.4)
project(small LANGUAGES NONE)
file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/tests")
add_custom_command(OUTPUT product COMMAND ${CMAKE_COMMAND} -E copy "${PROJECT_SOURCE_DIR}/source" product DEPENDS "${PROJECT_SOURCE_DIR}/source")
add_custom_target(all_of_it ALL DEPENDS product)
END
cat >"$scratch/first/CMakePresets.json" <<'END'
{ "version": 6,
  "configurePresets": [ { "name": "release", "generator": "Ninja", "binaryDir": "${sourceDir}/build/release" } ],
  "buildPresets": [ { "name": "release", "configurePreset": "release" } ] }
END

# product_of FOLDER: builds it and shows what came out.
product_of() {
  # shellcheck source=cmake/setup.sh
  (. "$scratch/$1/cmake/setup.sh" && build release >"$scratch/log" 2>&1 || cat "$scratch/log" && cat build/release/product)
}

echo "one" >"$scratch/first/source"
expect "a first build" "one" "$(product_of first)"
cp -r "$scratch/first" "$scratch/second"
echo "two" >"$scratch/second/source"
expect "a copy builds its own sources" "two" "$(product_of second)"
mv "$scratch/second" "$scratch/third"
echo "three" >"$scratch/third/source"
expect "so does a folder that was moved" "three" "$(product_of third)"
touch "$scratch/third/build/release/kept"
ln -s third "$scratch/by_another_name"
product_of by_another_name >/dev/null
expect "a link to the same folder builds nothing anew" "kept" "$(cd "$scratch/third/build/release" && ls kept)"

# missing NAME VERSION...: what is missing where these are installed.
cat >"$scratch/first/cmake/packages.txt" <<'END'
# A comment.
build  g++
build  libboost-dev (>= 1.81) | libboost1.81-dev
test   redis-server
END
missing() {
  database=("$@")
  dpkg-query() { printf '%s %s installed\n' "${database[@]}"; }
  # shellcheck source=cmake/setup.sh
  (. "$scratch/first/cmake/setup.sh" && missing_packages build)
}
expect "an empty system" "g++, libboost-dev (>= 1.81) | libboost1.81-dev" "$(missing sed 4.9)"
expect "Debian 13" "" "$(missing g++ 4:14.2.0-1 libboost-dev 1.83.0.2+b2)"
expect "Debian 12" "" "$(missing g++ 4:12.2.0-3 libboost1.81-dev 1.81.0-5)"
expect "a version that is too old" "libboost-dev (>= 1.81) | libboost1.81-dev" "$(missing g++ 4:12.2.0-3 libboost-dev 1.74.0.3)"

# with_cmake [VERSION]: the verdict on that version of CMake, or on none.
with_cmake() {
  version=${1:-}
  cmake() { [[ -n $version ]] && echo "cmake version $version"; }
  # shellcheck source=cmake/setup.sh
  (. "$scratch/first/cmake/setup.sh" && require_cmake && echo accepted) 2>&1 | grep -oE 'accepted|has [^ ]+ [0-9A-Za-z.]*\w'
}
expect "the CMake of Debian 12" "has CMake 3.25.1" "$(with_cmake 3.25.1)"
expect "no CMake" "has no CMake" "$(with_cmake)"
expect "the oldest CMake that fits" "accepted" "$(with_cmake 4.4.0)"
expect "a later CMake" "accepted" "$(with_cmake 4.10.1)"

((failed == 0)) && echo "setup: ok"
exit $failed

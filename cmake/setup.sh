# shellcheck shell=bash
# SPDX-License-Identifier: BSD-3-Clause
# Shell functions that apps/up, tests/run and .ci/run share. Source it; it changes to the top of the tree, and tells with $caller_dir
# where the user stood.

# shellcheck disable=SC2034  # for whom sources this file
caller_dir=$PWD
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit

has_apt() { command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; }

# missing_packages GROUP...: those of packages.txt that are not installed, with commas between them, as apt-get satisfy wants them.
missing_packages() {
  local -A installed=()
  local group dependency name version status
  while read -r name version status; do
    [[ $status != installed ]] || installed[$name]=$version
  done < <(dpkg-query -W -f '${Package} ${Version} ${db:Status-Status}\n')

  local missing=() alternative
  while read -r group dependency; do
    [[ " $* " == *" $group "* ]] || continue
    while read -r name _ version; do # libboost-dev (>= 1.81)
      [[ -n ${installed[$name]:-} ]] || continue
      [[ -z $version ]] || dpkg --compare-versions "${installed[$name]}" ge "${version%)}" || continue
      continue 2
    done <<<"${dependency//|/$'\n'}"
    missing+=("$dependency")
  done < <(grep -v '^#' cmake/packages.txt)
  local joined
  printf -v joined '%s, ' "${missing[@]}"
  [[ ${#missing[@]} -eq 0 ]] || echo "${joined%, }"
}

# require_packages GROUP...: installs the missing packages of these groups; without the right to do so, says what to install and ends
# with status 2. Elsewhere than on Debian and its relatives, CMake tells what is missing.
require_packages() {
  has_apt || return 0
  local missing
  missing=$(missing_packages "$@")
  [[ -n $missing ]] || return 0

  # Unlike install, satisfy chooses by itself among alternatives what this release has.
  local install=(apt-get satisfy -y --no-install-recommends "$missing")
  if [[ $(id -u) -ne 0 ]]; then
    printf "bulwark needs packages that are not installed. As root, run:\n  apt-get update && %s '%s'\n" "${install[*]:0:4}" "$missing" >&2
    exit 2
  fi
  echo "installing: $missing" >&2
  local log
  log=$(mktemp)
  if ! { apt-get update && DEBIAN_FRONTEND=noninteractive "${install[@]}"; } >"$log" 2>&1 </dev/null; then
    tail -n 30 "$log" >&2
    printf 'bulwark: the packages could not be installed; the whole output is in %s\n' "$log" >&2
    exit 2
  fi
  rm -f "$log"
}

# can_have_packages GROUP...: whether they are installed, or this release has them.
can_have_packages() {
  has_apt || return 1
  local missing
  missing=$(missing_packages "$@")
  [[ -n $missing ]] || return 0
  [[ $(id -u) -ne 0 ]] || apt-get update >/dev/null 2>&1 || true
  apt-get satisfy --simulate "$missing" >/dev/null 2>&1
}

# require_cmake: ends with status 2 unless CMake is new enough to read the presets. CMake itself then checks the compiler.
require_cmake() {
  local needed=4.4 found
  found=$(cmake --version 2>/dev/null | sed -n 's/^cmake version //p') || true
  printf '%s\n' "$needed" "$found" | sort -C -V && return
  echo "bulwark needs CMake $needed and GCC 16, but the PATH has ${found:+CMake }${found:-no CMake}. Install them, and put them first in the PATH." >&2
  exit 2
}

# build_jobs [TARGET]: one a core, but no more than fit into memory. A unit of the program takes up to 1.5 GiB, one of tests 3.
build_jobs() {
  local jobs by_memory mib_each=3072
  [[ ${1:-} != bulwark ]] || mib_each=1536
  jobs=$(nproc)
  by_memory=$(awk -v each=$mib_each '/^MemAvailable/ {print int($2 / 1024 / each)}' /proc/meminfo)
  ((by_memory < jobs)) && jobs=$by_memory
  echo $((jobs < 1 ? 1 : jobs))
}

# build PRESET [TARGET...]: configures if need be and builds. Talks on stderr, as stdout belongs to the program that is run next.
build() {
  local preset=$1 folder=build/$1 configured_for
  shift
  require_cmake
  # A folder that was copied or moved after it was built goes on building the sources of the old place.
  configured_for=$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$folder/CMakeCache.txt" 2>/dev/null || true)
  if [[ -n $configured_for && ! $configured_for -ef . ]]; then
    echo "$folder was made for the sources in $configured_for: making it anew for $PWD" >&2
    rm -rf "$folder"
  fi
  # Without its tests it was configured where GoogleTest was missing, which is there by now if more than the program is wanted.
  if [[ ! -f $folder/build.ninja || CMakePresets.json -nt $folder/build.ninja || (${1:-} != bulwark && ! -d $folder/tests) ]]; then
    cmake --preset "$preset" >&2
  fi
  cmake --build --preset "$preset" -j "$(build_jobs "${1:-}")" ${1:+--target "$@"} >&2
}

# shellcheck shell=bash
# SPDX-License-Identifier: BSD-3-Clause
# Prepares an empty folder for building programs outside bulwark's own build. Source it at the top of the tree, with the folder's name.

# The compiler cache hits only if the folder has the same place in every checkout and every run.
scratch=$PWD/build/$1
rm -rf "$scratch"
mkdir -p "$scratch"
export CMAKE_CXX_COMPILER_LAUNCHER=$PWD/cmake/compile
# The paths of a cluster's sockets must be short, so its data is stored elsewhere.
cluster_dir=$(mktemp -d)
trap 'rm -rf "$scratch" "$cluster_dir"' EXIT

# quiet COMMAND...: shows the output of the command only if it fails.
quiet() { "$@" >"$scratch/printed" 2>&1 || { cat "$scratch/printed"; return 1; }; }

fail() {
  echo "$1" >&2
  exit 1
}

# shellcheck shell=bash
# SPDX-License-Identifier: BSD-3-Clause
# Shell functions that the tests of the package share.

# check SENTENCE COMMAND...: shows what the command printed only if it fails, and then ends the test.
check() {
  local sentence=$1 printed
  shift
  if printed=$("$@" 2>&1); then
    echo "ok: $sentence"
  else
    printf '%s\nFAILED: %s\n' "$(tail -n 40 <<<"$printed")" "$sentence"
    exit 1
  fi
}

# says PATTERN COMMAND...: whether the command prints something like this, whatever its exit code.
says() {
  local pattern=$1 printed
  shift
  printed=$("$@" 2>&1) || true
  echo "$printed"
  grep -qE -- "$pattern" <<<"$printed"
}

# silent COMMAND...: whether it succeeds without a word.
silent() {
  local printed
  printed=$("$@" 2>&1) && [[ -z $printed ]] && return
  echo "$printed"
  return 1
}

# soon COMMAND...: whether it succeeds within a minute.
soon() {
  local deadline=$((SECONDS + 60))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { "$@"; return; }
    sleep 0.3
  done
}

# The environment of a machine on which nothing is set.
plain=(env -i PATH=/usr/sbin:/usr/bin HOME=/ LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive ${http_proxy:+"http_proxy=$http_proxy"})

# within TREE COMMAND...: leaves no mount and no process behind.
within() { unshare --pid --fork --kill-child --mount-proc="$1/proc" "${plain[@]}" chroot "$@"; }

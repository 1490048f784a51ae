# shellcheck shell=bash
# SPDX-License-Identifier: BSD-3-Clause
# Shell functions that the tests of the package share.

# check SENTENCE COMMAND...: if the command fails, shows its output and exits the test.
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

# says PATTERN COMMAND...: succeeds if the output of the command matches, whatever its exit code.
says() {
  local pattern=$1 printed
  shift
  printed=$("$@" 2>&1) || true
  echo "$printed"
  grep -qE -- "$pattern" <<<"$printed"
}

# silent COMMAND...: succeeds if the command succeeds and prints nothing.
silent() {
  local printed
  printed=$("$@" 2>&1) && [[ -z $printed ]] && return
  echo "$printed"
  return 1
}

# soon COMMAND...: retries the command for up to a minute.
soon() {
  local deadline=$((SECONDS + 60))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { "$@"; return; }
    sleep 0.3
  done
}

# The environment of a machine on which nothing is set.
plain=(env -i PATH=/usr/sbin:/usr/bin HOME=/ LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive ${http_proxy:+"http_proxy=$http_proxy"})

# within TREE COMMAND...: runs the command in a chroot, and leaves no mount or process behind.
within() { unshare --pid --fork --kill-child --mount-proc="$1/proc" "${plain[@]}" chroot "$@"; }

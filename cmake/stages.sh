# shellcheck shell=bash
# SPDX-License-Identifier: BSD-3-Clause
# Runs the stages of .ci/run and tests/long, and counts their results.

passed=0
failed=0
broken_stages=()
broken_tests=

# stage NAME COMMAND...: runs a command and tells how long it took. It counts as one check.
stage() {
  local name=$1 start=$SECONDS
  shift
  printf '\n== %s\n' "$name"
  if "$@"; then
    printf '== %s: ok, %d s\n' "$name" $((SECONDS - start))
    passed=$((passed + 1))
  else
    printf '== %s: FAILED, %d s\n' "$name" $((SECONDS - start))
    failed=$((failed + 1))
    broken_stages+=("$name")
  fi
}

# failures_in LOG: the tests that failed, and the first lines that tell why.
failures_in() {
  sed -n '/^The following tests FAILED:/,/^$/p' "$1"
  grep -a -m 2 -B 2 -A 4 -E ': Failure$|ERROR: [A-Za-z]+Sanitizer|runtime error:' "$1" | cut -c 1-200 || true
  # Python names the exception in the first line of a traceback that is not indented.
  awk '/^Traceback / {shown = ++count <= 3} shown && !/^ +\^+$/; /^[^ ]/ && !/^Traceback / {shown = 0} /^n[0-9]+ has exited with/' "$1" |
    cut -c 1-200
  # Other scripts print their own findings, directly below the result.
  grep -a -m 3 -A 3 -E '^ *[0-9]+/[0-9]+ Test +#.*\*\*\*(Failed|Timeout|Exception)' "$1" | cut -c 1-400 || true
}

# counted COMMAND...: runs ctest in some way and counts its single tests.
counted() {
  local log status=0 bad total
  log=$(mktemp)
  "$@" 2>&1 | tee "$log" || status=1
  # ctest leaves out the number of failures if there are none.
  read -r total bad < <(sed -nE 's/^.*tests passed(, ([0-9]+) tests? failed)? out of ([0-9]+).*$/\3 \2/p' "$log" | tail -n 1) || true
  ((${bad:-0} == 0)) || broken_tests+=$(printf '\n%s:\n' "$*" && failures_in "$log")
  rm -f "$log"
  passed=$((passed + ${total:-0} - ${bad:-0}))
  failed=$((failed + ${bad:-0}))
  return $status
}

# sanitizer_preset: prefers clang, which builds the sanitized tests faster.
sanitizer_preset() {
  if can_have_packages clang; then echo asan-clang; else echo asan; fi
}

# summarize: repeats the failures, which may be thousands of lines above, prints the totals, and fails if anything failed.
summarize() {
  printf '%s\n' "$broken_tests"
  printf '\n%s\n' "${broken_stages[*]/#/FAILED: }"
  printf '%d passed, %d failed\n' "$passed" "$failed"
  ((failed == 0))
}

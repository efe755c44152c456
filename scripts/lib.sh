# shellcheck shell=bash
# Helpers that every script sources. They expect `set -euo pipefail` and a function `usage`.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
PRESETS=(release tuned profile debug quick asan tsan fuzz)

# Reports bad input in one sentence and exits with status 2.
refuse() {
  printf '%s: %s\n' "$(basename "$0")" "$*" >&2
  exit 2
}

# Reports a failed operation in one sentence and exits with status 1.
fail() {
  printf '%s: %s\n' "$(basename "$0")" "$*" >&2
  exit 1
}

# Prints the usage and exits if -h or --help is given. Call it first, with all arguments.
help_if_asked() {
  local argument
  for argument in "$@"; do
    case $argument in
      -h | --help)
        usage
        exit 0
        ;;
      --) return 0 ;;
    esac
  done
}

# value_of FLAG ARGUMENTS...: prints the value after a flag, or exits with status 2 if there is
# none.
value_of() {
  [[ $# -ge 3 ]] || refuse "$1 needs a value; see --help."
  printf '%s' "$3"
}

# our_files PATHSPEC...: the matching files that exist and that git does not ignore.
our_files() {
  local file
  git -C "$ROOT" ls-files --cached --others --exclude-standard -- "$@" |
    while IFS= read -r file; do
      [[ ! -f $ROOT/$file ]] || printf '%s\n' "$file"
    done
}

check_preset() {
  local preset
  for preset in "${PRESETS[@]}"; do
    [[ $1 == "$preset" ]] && return 0
  done
  refuse "there is no preset '$1'; the presets are: ${PRESETS[*]}."
}

# configure PRESET: runs CMake unless the preset is configured. Ninja detects later changes itself.
configure() {
  local build=$ROOT/build/$1 log
  [[ -f $build/build.ninja ]] && return 0
  log=$(mktemp)
  if ! cmake -S "$ROOT" --preset "$1" >"$log" 2>&1; then
    cat "$log" >&2
    rm -f "$log"
    fail "the build could not be configured (preset $1)."
  fi
  rm -f "$log"
}

# build PRESET [TARGET ...]: builds these targets, or everything, and shows the progress.
build() {
  configure "$1"
  (cd "$ROOT/build/$1" && python3 -B "$ROOT/cmake/progress.py" "$@") ||
    fail "the build failed (preset $1); its output above says why."
}

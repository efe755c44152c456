# shellcheck shell=bash
# Helpers that every script sources. They expect `set -euo pipefail` and a function `usage`.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
PRESETS=(release core tuned profile debug quick asan tsan fuzz)
# The programs that scripts/setup takes out of a package, instead of installing the package.
UNPACKED=$ROOT/build/programs
# How the script was started, so that it can start again in a Debian 12 root.
STARTED_IN=$PWD
STARTED_WITH=("$@")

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

# check_part FLAG VALUE: exits with status 2 unless the value is K/N, the Kth of N parts.
check_part() {
  [[ $2 =~ ^[1-9][0-9]{0,2}/[1-9][0-9]{0,2}$ && ${2%/*} -le ${2#*/} ]] ||
    refuse "$1 wants a part and the number of parts, such as 3/8, not '$2'."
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

# Prints Debian's name for this machine's processor.
architecture() {
  case $(uname -m) in
    x86_64) echo amd64 ;;
    aarch64) echo arm64 ;;
    *) fail "Isochron needs an x86-64 or arm64 processor, and this is $(uname -m)." ;;
  esac
}

# choose_architecture NAME: the programs that this script builds or runs are for that processor.
# ISOCHRON_CROSS names it if it is not this machine's.
choose_architecture() {
  [[ $1 != "$(architecture)" ]] || return 0
  [[ $1 == arm64 ]] || refuse "--arch is arm64 or this machine's processor, and not '$1'."
  export ISOCHRON_CROSS=$1
}

is_debian_12() {
  [[ -r /etc/os-release && $(. /etc/os-release && echo "${ID:-} ${VERSION_ID:-}") == 'debian 12' ]]
}

# Prints the folder of the Debian 12 root to work in, or nothing if this system serves. Another
# processor always gets its own root, because some of its libraries conflict with this machine's.
debian_root() {
  [[ $(uname -s) == Linux ]] ||
    fail "Isochron needs Linux; docs/operate/install.md says how to use a container."
  if [[ -z ${ISOCHRON_CROSS:-} ]]; then
    is_debian_12 || echo "$(realpath "$ROOT")/build/debian12"
  elif [[ ${ISOCHRON_IN_ROOT:-} != "debian12-$ISOCHRON_CROSS" ]]; then
    [[ -z ${ISOCHRON_IN_ROOT:-} ]] || fail "use --arch outside of scripts/run."
    echo "$(realpath "$ROOT")/build/debian12-$ISOCHRON_CROSS"
  fi
}

# check_sudo REASON ADVICE: exits unless this user is root, or can use sudo now.
check_sudo() {
  [[ $EUID -eq 0 ]] && return
  command -v sudo >/dev/null || fail "$1 needs root; $2 as root."
  [[ -t 0 ]] || sudo -n true 2>/dev/null ||
    fail "$1 needs root, and sudo asks for a password; $2 as root or on a terminal."
}

# A person can be asked. Without a terminal, as in CI, the scripts go on without a question.
at_terminal() { [[ -t 0 && -t 2 ]]; }

# agrees LINE...: at a terminal, shows the lines and asks whether to go on. Enter means yes.
agrees() {
  local answer
  at_terminal || return 0
  printf '%s\n' "$@" | fold --spaces --width=80 >&2
  while read -r -p 'Go on? [Y/n] ' answer; do
    case ${answer,,} in
      '' | y | yes) return 0 ;;
      n | no) return 1 ;;
    esac
  done
  echo >&2
  return 1
}

# ask_to_install LINE...: exits unless the user agrees.
ask_to_install() { agrees "$@" || fail "stopped, because it cannot work without that."; }

# Debian's ESLint is too old to parse the console, so this installs one with npm, once.
install_eslint() {
  local folder=$ROOT/build/eslint own=$ROOT/tests/house_rules/eslint
  mkdir -p "$folder"
  cp "$own"/* "$folder"
  cmp --silent "$folder"/{package-lock.json,installed.json} && return
  ask_to_install "The linters need ESLint. npm will download it into build/eslint (15 MB)."
  npm ci --prefix "$folder" --ignore-scripts --prefer-offline --no-audit --no-fund \
    --loglevel=error >/dev/null || fail "npm could not install ESLint; its output above says why."
  cp "$folder"/{package-lock.json,installed.json}
}

# Prints this shell's environment as commands, without what points to this system's tools.
environment_for_root() (
  unset "${!LC_@}" "${!LD_@}" "${!CMAKE_@}" "${!PKG_CONFIG_@}" PYTHONHOME PYTHONPATH CPATH \
    LIBRARY_PATH {C,CPLUS}_INCLUDE_PATH {C,CXX,CPP,LD}FLAGS PWD OLDPWD
  [[ ! ${TMPDIR:-} =~ ^/(usr|var)/ ]] || unset TMPDIR
  export -p
  echo export PATH=/usr/sbin:/usr/bin SHELL=/bin/bash LANG=C.UTF-8 PYTHONNOUSERSITE=1
)

# exec_in_root FOLDER COMMAND...: replaces this script by a command in a root, as the same user.
exec_in_root() {
  local folder=$1 checkout home=/ saved become=()
  local namespace=(unshare --mount --propagation unchanged)
  shift
  if [[ $EUID -ne 0 ]] && unshare --map-root-user --mount true 2>/dev/null; then
    namespace+=(--map-root-user)
    become=(unshare --map-user="$EUID" --map-group="$(id -g)")
  elif [[ $EUID -ne 0 ]]; then
    check_sudo "without user namespaces, entering $folder" "run this"
    sudo true || fail "sudo did not let this user enter $folder."
    namespace=(sudo "${namespace[@]}")
    become=(setpriv --reuid="$EUID" --regid="$(id -g)" --groups="$(id -G | tr ' ' ,)")
  fi
  [[ -O $folder || $EUID -eq 0 ]] || fail "$folder belongs to another user; remove it as root."
  grep -q "^[^:]*:[^:]*:$EUID:" "$folder/etc/passwd" ||
    echo "$(id -un 2>/dev/null):x:$EUID:$(id -g)::${HOME:-/}:/bin/bash" >>"$folder/etc/passwd"
  # The root has its own /usr and /var, so a checkout or a home in these needs a place there.
  checkout=$(realpath "$ROOT")
  [[ ! -d ${HOME:-} ]] || home=$(realpath "$HOME")
  [[ $home == /var/* ]] || home=$checkout
  mkdir -p "$folder$checkout" "$folder$home"
  # sudo would drop the environment, and arguments would show it to everyone.
  saved=$(mktemp "$folder/var/tmp/environment.XXXXXX")
  ISOCHRON_IN_ROOT=${folder##*/} environment_for_root >"$saved"
  # shellcheck disable=SC2016 # The inner shell expands these.
  exec "${namespace[@]}" bash "$checkout/scripts/root.sh" enter "$folder" "$checkout" "$home" \
    "$saved" "${become[@]}" env -i bash -c 'source "$0" && rm "$0" && exec "$@"' \
    "${saved#"$folder"}" "$@"
}

# Returns if this system runs arm64 programs. Otherwise the script starts again in a user namespace
# where qemu runs them. Such a namespace has its own table of interpreters since Linux 6.7.
emulate_arm64() {
  local namespace=(unshare --map-root-user --mount) table=/proc/sys/fs/binfmt_misc
  ! /lib/ld-linux-aarch64.so.1 --version &>/dev/null || return 0
  "${namespace[@]}" mount -t binfmt_misc qemu $table 2>/dev/null ||
    fail "this system cannot run arm64 programs; install its package qemu-user-static."
  cd "$STARTED_IN" || exit
  exec "${namespace[@]}" sh -c "mount -t binfmt_misc qemu $table &&
    cat /usr/lib/binfmt.d/qemu-aarch64.conf >$table/register &&
    /lib/ld-linux-aarch64.so.1 --version >/dev/null && exec \"\$@\"" sh \
    "$ROOT/scripts/$(basename "$0")" "${STARTED_WITH[@]}"
}

# move_to_debian_12 [ARGUMENT_OF_SETUP ...]: returns if this system serves. Otherwise it sets up a
# Debian 12 root, and the script starts again in there.
move_to_debian_12() {
  local folder
  folder=$(debian_root)
  if [[ -z $folder ]]; then
    [[ -z ${ISOCHRON_CROSS:-} ]] || emulate_arm64
    return 0
  fi
  "$ROOT/scripts/setup" "$@"
  cd "$STARTED_IN" || exit
  exec_in_root "$folder" "$(realpath "$ROOT")/scripts/$(basename "$0")" "${STARTED_WITH[@]}"
}

# set_up [ARGUMENT_OF_SETUP ...]: after this, the script runs on Debian 12 with its packages.
# shellcheck disable=SC2120 # Most scripts give no argument.
set_up() {
  move_to_debian_12 "$@"
  "$ROOT/scripts/setup" "$@"
  PATH=$PATH:$UNPACKED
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
  flock --nonblock "$ROOT/build/$1/build.lock" true ||
    echo "Waiting for the build that already runs in build/$1."
  (cd "$ROOT/build/$1" && flock build.lock python3 -B "$ROOT/cmake/progress.py" "$@") ||
    fail "the build failed (preset $1); its output above says why."
}

# build_in_background PRESET TARGET ...: builds at the lowest priority, with a log in the build's
# folder. The build ends with this process, also if another program has replaced the script.
build_in_background() {
  # timeout makes a process group, and passes the signal on to all of it.
  setpriv --pdeathsig TERM timeout 2h nice -n 19 "$ROOT/scripts/build" "$@" \
    </dev/null &>"$ROOT/build/$1/background.log" &
}

warn_of_stale_profile() { python3 -B "$ROOT/bench/profile/hot_sources.py" check; }

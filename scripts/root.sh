# shellcheck shell=bash
# Makes and enters a Debian 12 root. scripts/setup and lib.sh run this file as root, in a new mount
# namespace. No mount is visible outside of it, and none lies below the root's folder, so it is
# always safe to remove that folder.
#
#   root.sh install FOLDER OWNER MIRROR SECURITY_MIRROR PACKAGE...
#   root.sh enter FOLDER CHECKOUT HOME ENVIRONMENT_FILE COMMAND...
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
PATH=$PATH:/usr/sbin:/sbin

# The root is put together here. Mounts stay private only below a mount point that was made private,
# and in a chroot / is no mount point, but /proc is.
TOP=/proc/fs

# share PATH: shows a file or folder of this system at the same place in the root.
share() { mount -n --rbind --make-rslave "$1" "$TOP$1"; }

inside() {
  chroot "$TOP" /usr/bin/env -i PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 \
    DEBIAN_FRONTEND=noninteractive http_proxy="${http_proxy:-}" https_proxy="${https_proxy:-}" \
    no_proxy="${no_proxy:-}" "$@"
}

# bootstrap MIRROR: an empty argument stands for debootstrap's default.
bootstrap() {
  debootstrap --force-check-gpg --variant=minbase --arch="$(architecture)" \
    bookworm "$TOP" ${1:+"$1"}
  rm -rf --one-file-system "${folder:?}"/{dev,proc}
  mkdir -p "$folder"/{dev,proc,etc/chrony,etc/postgresql-common/createcluster.d}
  touch "$folder"/etc/{hosts,resolv.conf}
  # Packages start no service, and make no database.
  printf '#!/bin/sh\nexit 101\n' >"$folder/usr/sbin/policy-rc.d"
  chmod +x "$folder/usr/sbin/policy-rc.d"
  echo 'create_main_cluster = false' >"$folder/etc/postgresql-common/createcluster.d/none.conf"
}

# add_updates SECURITY_MIRROR: most mirrors have the security updates beside the archive.
add_updates() {
  local mirror source
  read -r _ mirror _ <"$folder/etc/apt/sources.list"
  for source in "$mirror bookworm-updates" "${1:-${mirror%/}-security} bookworm-security"; do
    if inside /usr/lib/apt/apt-helper download-file "${source/ //dists/}/InRelease" /tmp/found; then
      echo "deb $source main" >>"$folder/etc/apt/sources.list"
    else
      echo "The mirror has no ${source#* }, so the root lacks these updates." >&3
    fi
    rm -f "$folder/tmp/found"
  done
}

# The file `installed` lists the packages that were asked for. A root without it is unfinished.
install() {
  local owner=$1 mirror=$2 security_mirror=$3 path package
  local apt=(inside apt-get -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io)
  shift 3
  exec 3>&1 >>"$folder.log" 2>&1
  umask 022
  [[ -f $folder/installed ]] || rm -rf --one-file-system "$folder"
  mkdir -p "$folder"
  # Only new files get their owner: the build would take any other header for changed, by its ctime.
  # shellcheck disable=SC2064 # The owner is known now.
  [[ $owner == 0:* ]] ||
    trap "find \"\$folder\" ! -uid ${owner%:*} -exec chown -h $owner {} +" EXIT
  mount -n --bind --make-private "$folder" "$TOP"
  mount -n -o remount,bind,dev "$TOP" || true # Home folders are often mounted with nodev.
  [[ -f $folder/installed ]] || bootstrap "$mirror"
  mount -n --make-unbindable "$TOP"
  for path in /dev /proc /etc/hosts /etc/resolv.conf; do
    [[ ! -e $path ]] || share "$path"
  done
  [[ -f $folder/installed ]] || add_updates "$security_mirror"
  touch "$folder/installed"
  inside dpkg --configure --pending || true # After an interruption, apt-get mends the rest.
  for package in "$@"; do
    [[ $package != *:* ]] || inside dpkg --add-architecture "${package#*:}"
  done
  "${apt[@]}" update
  "${apt[@]}" --fix-broken upgrade
  "${apt[@]}" install "$@"
  "${apt[@]}" clean
  printf '%s\n' "$@" >>"$folder/installed"
}

# A node reads the configuration of this system's chronyd, and must not find the root's instead.
share_chrony_configuration() {
  if [[ -d /etc/chrony ]]; then
    share /etc/chrony
  else
    mount -n -t tmpfs -o mode=755 chrony "$TOP/etc/chrony"
    [[ ! -r /etc/chrony.conf ]] || cp /etc/chrony.conf "$TOP/etc/chrony"
  fi
}

# The root gives the system's folders. All others, such as /home and /tmp, stay this system's.
enter() {
  local checkout=$1 home=$2 here path
  saved=$3
  trap 'rm -f "$saved"' EXIT # The saved environment may hold passwords.
  shift 3
  here=$(pwd -P)
  mount -n -t tmpfs -o mode=755 --make-unbindable debian12 "$TOP"
  for path in "$folder"/{bin,etc,lib*,sbin,usr,var} /*; do
    if [[ -e $TOP/${path##*/} || -L $TOP/${path##*/} ]]; then
      continue
    elif [[ -L $path ]]; then
      cp -P "$path" "$TOP"
    elif [[ -d $path ]]; then
      mkdir "$TOP/${path##*/}"
      mount -n --rbind --make-rslave "$path" "$TOP/${path##*/}"
    fi
  done
  for path in /etc/hosts /etc/resolv.conf "$home" "$checkout"; do
    [[ ! -e $path || ! -e $TOP$path || $path -ef $TOP$path ]] || share "$path"
  done
  [[ ! -d $TOP/etc/chrony ]] || share_chrony_configuration
  [[ $here -ef $TOP$here ]] || fail "Debian 12's own files hide $here; work in another folder."
  mount -n --make-private "$TOP"
  cd "$TOP"
  # Linux allows user namespaces, which some tests use, only if the new root lies on top of /.
  ! mountpoint -q / || mount -n --move "$TOP" /
  exec chroot . /usr/bin/env --chdir="$here" PATH=/usr/sbin:/usr/bin "$@"
}

if mountpoint -q /; then mount -n --make-rslave /; else mount -n --make-rslave /proc; fi
folder=$2
case $1 in
  install) install "${@:3}" ;;
  enter) enter "${@:3}" ;;
esac

# shellcheck shell=bash disable=SC2034
# Shared by the release scripts, which docs/internals/releasing.md describes. This file and `platform` must also run in
# Git Bash on Windows and in Bash 3.2 on macOS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

PLATFORMS=(linux-x64 linux-arm64 darwin-arm64 darwin-x64 win32-x64)
IMAGE_ARCHITECTURES=(amd64 arm64)

fail() {
  echo "$*" >&2
  exit 1
}

# Prints a field of package.json, such as `repository.url`, or an empty line.
manifest() { node -p "require('./package.json').${1//./?.} ?? ''"; }

root=$PWD
version=$(manifest version)
parts=$root/dist/release/parts
assets=$root/dist/release/assets
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# A part is the output of one job. It is built in $part, and reaches $parts only after it has passed its tests.
begin_part() {
  rm -rf "${parts:?}/$1"
  part=$work/$1
  mkdir -p "$parts" "$part"
}
finish_part() {
  ls "$part"
  mv "$part" "$parts"
}

# expect_output TEXT COMMAND...
expect_output() {
  local expected=$1 printed
  shift
  printed=$("$@")
  [[ $printed == "$expected" ]] || fail "$* printed \"$printed\" instead of \"$expected\"."
}

# Prints the fields of package.json that the owner has yet to set for Maven Central, whose groups are domain names.
unset_maven_fields() {
  local fields=
  [[ $(manifest config.mavenGroup) == *.* ]] || fields+=', config.mavenGroup'
  [[ -n $(manifest repository.url) ]] || fields+=', repository.url'
  [[ -n $(manifest author) ]] || fields+=', author'
  echo "${fields#, }"
}

require_maven_fields() {
  local fields
  fields=$(unset_maven_fields)
  [[ -z $fields ]] || fail "To publish to Maven Central, set $fields in package.json."
}

# Maven gets a local repository of its own, so that a rehearsal installs nothing into the user's.
maven_cache=${XDG_CACHE_HOME:-$HOME/.cache}/pyralog-compat/release-maven
maven() { mvn --batch-mode --quiet "-Dmaven.repo.local=$maven_cache" "$@"; }

# Podman 4.3 fails to read the compressed archive itself.
load_image() { gunzip <"$1" | podman load; }

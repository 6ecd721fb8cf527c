# shellcheck shell=sh
# Finds the start files that a user has edited or replaced. A step that nobody has changed can be left out.
changed_files=$(md5sum --check --quiet --ignore-missing /usr/share/pyralog/start-files.md5 2>/dev/null) || true

# has_changed PREFIX: whether the path of a changed file begins with PREFIX.
has_changed() {
  case "
$changed_files" in *"
$1"*) return 0 ;; esac
  return 1
}

# is_generated FILE: whether write-settings has written it. src/config/environment/generated-file.ts has the same line.
is_generated() { grep -qsF '# Generated from the variables of the container.' "$1"; }

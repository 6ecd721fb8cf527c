# shellcheck shell=bash
# The functions that start scripts use from the libraries of Bitnami's image.

log() { printf 'kafka %s\n' "$*" >&2; }
info() { log "INFO ==> $*"; }
warn() { log "WARN ==> $*"; }
error() { log "ERROR ==> $*"; }
debug() { if is_boolean_yes "${BITNAMI_DEBUG-}"; then log "DEBUG ==> $*"; fi; }
debug_execute() { if is_boolean_yes "${BITNAMI_DEBUG-}"; then "$@"; else "$@" &>/dev/null; fi; }

is_boolean_yes() { [[ ${1,,} =~ ^(1|yes|true)$ ]]; }
is_empty_value() { [[ -z ${1-} ]]; }
is_dir_empty() { ! compgen -G "$1/*" >/dev/null; }
ensure_dir_exists() { mkdir -p "$1"; }
am_i_root() { ((EUID == 0)); }

# The image has no user of its own for the broker, which runs as the user of the container.
exec_as_user() { exec "${@:2}"; }
run_as_user() { "${@:2}"; }

# retry_while COMMAND [ATTEMPTS] [SECONDS]: repeats the command until it succeeds.
retry_while() {
  local words left
  read -r -a words <<<"$1"
  for ((left = ${2:-12}; left > 0; left--)); do
    "${words[@]}" && return
    sleep "${3:-5}"
  done
  return 1
}

# kafka_common_conf_set FILE KEY VALUE: the last line for a key is the one that counts.
kafka_common_conf_set() { printf '\n%s=%s\n' "$2" "$3" >>"$1"; }
kafka_server_conf_set() { kafka_common_conf_set "$KAFKA_CONF_FILE" "$@"; }
kafka_env() { cat /opt/bitnami/scripts/kafka-env.sh; }
kafka_initialize() { /usr/share/pyralog/write-settings "$KAFKA_CONF_FILE"; }

# Runs the user's scripts in the order of their names, once for each volume. A failure ends the start. Every setup writes
# the properties file anew, so the lines that the scripts have added to it are kept for the life of the container.
kafka_custom_init_scripts() {
  local mark=$KAFKA_VOLUME_DIR/.user_scripts_initialized added_lines=/opt/bitnami/kafka/.init-settings first_lines script
  if is_dir_empty "$KAFKA_INITSCRIPTS_DIR"; then return; fi
  . /usr/share/pyralog/changes.sh
  if [[ -e $mark ]]; then
    if [[ -s $added_lines ]] && is_generated "$KAFKA_CONF_FILE"; then cat $added_lines >>"$KAFKA_CONF_FILE"; fi
    return
  fi
  first_lines=$(cat "$KAFKA_CONF_FILE" 2>/dev/null) || true
  export KAFKA_LOG_DIR
  for script in "$KAFKA_INITSCRIPTS_DIR"/*; do
    if [[ $script != *.sh ]]; then
      warn "$script is not run, because its name does not end in .sh"
    elif [[ -x $script ]]; then
      info "Running $script"
      "$script" || {
        error "$script has failed with exit code $?"
        return 1
      }
    else
      info "Sourcing $script, which is not executable"
      # shellcheck disable=SC1090
      . "$script"
    fi
  done
  if is_generated "$KAFKA_CONF_FILE" && [[ -w ${added_lines%/*} ]]; then
    diff --old-line-format= --unchanged-line-format= - "$KAFKA_CONF_FILE" <<<"$first_lines" >$added_lines || (($? == 1))
  fi
  { mkdir -p "$KAFKA_VOLUME_DIR" && touch "$mark"; } || warn "The scripts will run again at the next start"
}

# The broker needs none of these steps, or does them itself.
print_welcome_page() { :; }
ensure_user_exists() { :; }
kafka_validate() { :; }
kafka_create_alias_environment_variables() { :; }
kafka_dynamic_environment_variables() { :; }
kafka_configure_default_truststore_locations() { :; }
kafka_kraft_storage_initialize() { :; }

# shellcheck shell=bash
# An upgrade whose pods cannot become ready beside the running ones begins a new generation; see templates/_live.tpl.
# A pod is `replacing` from its first start in another generation until all pods below it have that generation too.
generation_file=/var/lib/kafka/data/.generation
replacing_file=/run/pyralog/replacing
state_file=/run/pyralog/stop-state

addresses_of() { getent ahosts "$1." | awk '/STREAM/ { print $1 }'; }

# are_current ORDINAL...: whether these pods have the generation that the release asks for.
are_current() {
  local current address ordinal name=${POD_NAME%-*} domain=${CONTROLLER_ADDRESS#*.*.}
  domain=${domain%:*}
  current=$(addresses_of "$name-current.$domain")
  for ordinal; do
    address=$(addresses_of "$name-$ordinal.$name-headless.$domain")
    [ -n "$address" ] && grep -qxF "$address" <<<"$current" || return
  done
}

# announce STATE: tells the other pods that this one is `waiting`, `stopping`, or `replacing GENERATION`.
announce() { echo "$1 $POD_NAME" >"$state_file.$$" && mv "$state_file.$$" "$state_file"; }

# serve_state PORT
serve_state() { nc -z -w 2 localhost "$1" 2>/dev/null || perl "${BASH_SOURCE%/*}/serve-file.pl" "$1" "$state_file"; }

# The volume remembers its generation, so that a rollback is noticed too. A full volume must not prevent the start.
note_generation() {
  [ "$(cat "$generation_file" 2>/dev/null || echo 0)" != "$GENERATION" ] || return 0
  touch "$replacing_file"
  echo none >"$generation_file" || true
}

end_replacing() {
  echo "$GENERATION" >"$generation_file"
  rm "$replacing_file"
  ! grep -qs ^replacing "$state_file" || rm "$state_file"
}

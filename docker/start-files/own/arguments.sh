# shellcheck shell=sh
# The run steps of Apache and Confluent take variables as arguments. Any that follow are options of `pyralog start`.
while true; do
  case ${1-} in [A-Za-z_]*=*) ;; *) break ;; esac
  export "${1?}"
  shift
done

#!/bin/bash
# Stands in for ssh, scp, npm and systemctl on the machines of setup.sh.
set -eu

unit() { sed -n "s/^$1=//p" /etc/systemd/system/holdfast.service; }

case "${0##*/} $*" in
  "ssh root@"*)
    own="$SCRATCH/${1#root@}"
    shift
    umask 022
    exec nsenter --target "$(cat "$own/machine")" --net --mount env -i PATH="$PATH" OWN="$own" sh -c "$*"
    ;;
  "scp "*)
    target=${*: -1}
    for file in "${@:1:$#-1}"; do
      copy=${target#*:}${file##*/}
      mode=$(stat -c %a "$file")
      # shellcheck disable=SC2029 # The path and the mode are those of this side.
      ssh "${target%%:*}" "cat > $copy && chmod $mode $copy" < "$file"
    done
    ;;
  "npm pack "*)
    test -f "$2/package.json"
    touch holdfast-0.0.0.tgz
    ;;
  "npm install --global "*)
    test -f "${*: -1}"
    ln -sf /usr/local/checkout/bin/holdfast.js /usr/local/bin/holdfast
    ;;
  "systemctl start holdfast" | "systemctl enable --now holdfast")
    read -ra command <<< "$(unit ExecStart)"
    mkfifo "$OWN/exit"
    (
      set +e
      umask "$(unit UMask)"
      setpriv --reuid "$(unit User)" --regid "$(unit User)" --clear-groups --no-new-privs "${command[@]}" &
      echo $! > "$OWN/service"
      wait $!
      echo $? > "$OWN/exit"
    ) < /dev/null >> "$OWN/journal" 2>&1 &
    ;;
  "systemctl stop holdfast")
    kill "$(cat "$OWN/service")"
    read -r code < "$OWN/exit"
    rm "$OWN/exit"
    exit "$code"
    ;;
  *)
    echo "No stand-in for: ${0##*/} $*" >&2
    exit 1
    ;;
esac

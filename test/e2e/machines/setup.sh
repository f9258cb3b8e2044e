# Turns the calling shell into a workstation with three machines. The shell must be process 1 of new
# PID, mount and network namespaces, so that nothing outlives it. SCRATCH is an empty folder.
[ "$$" = 1 ] || exit 1

mkdir -p "$SCRATCH"/{etc/systemd/system,local/{bin,src,checkout},work}
for name in passwd group login.defs pam.d security ssl ld.so.cache alternatives; do
  if [ -e "/etc/$name" ]; then cp -a "/etc/$name" "$SCRATCH/etc/" 2> /dev/null || true; fi
done
printf '%s\n' "127.0.0.1 localhost" "192.0.2.1 kafka-1" "192.0.2.2 kafka-2" "192.0.2.3 kafka-3" > "$SCRATCH/etc/hosts"
printf '%s: files\n' passwd group hosts > "$SCRATCH/etc/nsswitch.conf"
for name in ssh scp npm systemctl; do install -m 755 "$CHECKOUT/test/e2e/machines/stand-in.sh" "$SCRATCH/local/bin/$name"; done
touch "$SCRATCH/local/bin/node"
export CLONE=/usr/local/checkout

# Gives the current mount namespace its own copies of the folders that the guide changes.
isolate() {
  local own="$SCRATCH/$1"
  mkdir "$own"
  cp -a "$SCRATCH/etc" "$SCRATCH/local" "$own/"
  mount --bind "$NODE" "$own/local/bin/node"
  mount --bind -o ro "$CHECKOUT" "$own/local/checkout"
  mount --rbind "$own/local" /usr/local
  mount --bind "$own/etc" /etc
  mount -t tmpfs -o size=64m,mode=755 tmpfs /var/lib
  mount -t tmpfs tmpfs /var/log
  ip link set lo up
}
export -f isolate

ip link add bridge0 type bridge
ip address add 192.0.2.100/24 dev bridge0
ip link set bridge0 up
for n in 1 2 3; do
  read -r pid < <(unshare --net --mount bash -ec "isolate kafka-$n; echo \$\$; exec sleep infinity")
  echo "$pid" > "$SCRATCH/kafka-$n/machine"
  ip link add "cable$n" type veth peer name eth0 netns "$pid"
  ip link set "cable$n" master bridge0 up
  nsenter --target "$pid" --net sh -ec "ip address add 192.0.2.$n/24 dev eth0; ip link set eth0 up"
done
isolate workstation
cd "$SCRATCH/work" || exit

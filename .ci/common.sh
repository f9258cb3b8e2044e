# What `run` and `full` share: they source this file, set `limit`, call `set_up` and `step`, and end with `finish`.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
export CI=true
exec < /dev/null

passed=0 failed=0 skipped=0 failures="" running="" limit=0
stages=(broker clients ship)
sudo=$([ "$(id -u)" = 0 ] || echo "sudo -n")
scratch=$(mktemp -d)
log=$scratch/step
trap '[ -z "$running" ] || kill "$running"; rm -rf "$scratch"' EXIT

note() { printf '\n=== %s (%s s)\n' "$*" "$SECONDS"; }

# Installs a package of the system if the command that it provides is missing.
need() {
  command -v "$1" > /dev/null && return 0
  note "installing $2"
  $sudo apt-get update -qq && DEBIAN_FRONTEND=noninteractive $sudo apt-get install -y -qq --no-install-recommends "$2" > /dev/null
}

# Installing Prometheus would start a server. Before Debian 13, its package also has promtool.
unpack_prometheus() {
  command -v prometheus > /dev/null && return 0
  $sudo apt-get update -qq &&
    (cd "$scratch" && apt-get download -qq prometheus && dpkg-deb -x prometheus_*.deb prometheus) &&
    export PATH="$PATH:$scratch/prometheus/usr/bin"
}

# Debian has no package of Helm.
install_helm() {
  command -v helm > /dev/null && return 0
  command -v micromamba > /dev/null || { echo "neither helm nor micromamba, which would install it, is on the PATH"; return 1; }
  note "installing kubernetes-helm"
  micromamba create --quiet --yes --prefix "$scratch/helm" --channel conda-forge kubernetes-helm &&
    export PATH="$PATH:$scratch/helm/bin"
}

# Puts the Node of the image first on the PATH. Some tests run it as another user.
use_shipped_node() {
  local package
  package=node-linux-$(node --print process.arch)
  step "install the Node of the image" npm install --prefix "$scratch" --no-audit --no-fund "$package@$(cat scripts/release/node-version)" &&
    chmod a+rx "$scratch" && export PATH="$scratch/node_modules/$package/bin:$PATH"
}

# step NAME COMMAND…: runs a command until SECONDS reaches `limit`, and adds the counts from the last
# "N passed, N failed" line that it prints. A command without such a line counts as one test.
step() {
  local code ok bad left
  note "$1"
  # A pipe would keep the step waiting for any process that the command leaves behind.
  : > "$log"
  timeout --kill-after=10 $((limit > SECONDS ? limit - SECONDS : 1)) "${@:2}" >> "$log" 2>&1 &
  running=$!
  tail --follow --lines=+1 --sleep-interval=0.2 --pid="$running" "$log"
  wait "$running"
  code=$? running=""
  read -r ok _ bad _ left _ < <(grep -aE '^[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?$' "$log" | tail -n 1) || ok=$((code == 0))
  ((code == 0 || bad > 0)) || bad=1
  ((passed += ok, failed += bad, skipped += left))
  ((bad == 0)) || { failures+="FAILED: $1 (exit code $code)"$'\n'; return 1; }
}

# Returns whether one of these stages is to run.
runs() {
  local stage
  for stage; do [[ " ${stages[*]} " != *" $stage "* ]] || return 0; done
  return 1
}

# Installs the packages of the system that the stages need.
install_tools() {
  need javac openjdk-25-jdk-headless || echo "no Java: the tests with Java programs will fail"
  python3 -m pip --version > /dev/null 2>&1 || need pip3 python3-pip || echo "no pip: Python's clients will be missing"
  need ip iproute2 || echo "no ip: the tests in network namespaces will fail"
  need mvn maven || echo "no Maven: Apache Kafka's jars must come from KAFKA_HOME"
  if runs broker; then
    need nft nftables || echo "no nft: the proof cannot run in namespaces"
    need curl curl || echo "no curl: the guide for three machines cannot be followed"
    need systemd-analyze systemd || echo "no systemd-analyze: the unit cannot be checked"
    unpack_prometheus || echo "no Prometheus: the proof cannot check the alerts"
    need promtool promtool || echo "no promtool: the alerts cannot be checked"
  fi
  if runs clients; then
    compgen -G '/usr/lib/postgresql/*/bin/initdb' > /dev/null || need initdb postgresql || echo "no PostgreSQL: tests of chaos will fail"
  fi
  if runs clients ship; then
    need chromium chromium || echo "no Chromium: the console's tests will fail"
    need kcat kcat || echo "no kcat: its part of the interop suite will fail"
    need go golang-go || echo "no Go: sarama will be missing"
  fi
  if runs ship; then
    { need runc runc && need /usr/lib/podman/netavark netavark && need /usr/lib/podman/aardvark-dns aardvark-dns &&
      need iptables iptables && need podman podman; } || echo "no podman: the image's tests will fail"
    python3 -m ensurepip --version > /dev/null 2>&1 || need ensurepip python3-venv || echo "no venv: the tests of the wheel will fail"
    unpack_prometheus || echo "no Prometheus: the chart's monitor cannot be checked"
    install_helm || echo "no Helm: the chart's tests will fail"
  fi
}

# Installs and downloads what the stages need, and builds the project.
set_up() {
  install_tools
  step "install, check types and build" node scripts/run.mjs prepare &&
    step "download Apache Kafka and the clients" node test/support/download-tools.ts "${stages[@]}"
}

# Names the failed steps, prints the counts and exits.
finish() {
  note "done"
  echo "$failures$passed passed, $failed failed, $skipped skipped"
  exit $((failed > 0))
}

# The first process of the guest that run.sh boots. It runs in busybox's shell.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin:/applets HOME=/root LAB_SOURCE=/lab CNMSQL_CACHE=/lab
busybox mkdir /applets
busybox mount -t proc proc /proc
busybox --install -s /applets
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /run
mount -t cgroup2 -o nsdelegate,memory_recursiveprot cgroup2 /sys/fs/cgroup # as systemd does
/sbin/ip link set lo up
printf '127.0.0.1 localhost\n' >/etc/hosts
printf 'root:x:0:0::/root:/bin/sh\n' >/etc/passwd
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id

# check NAME COMMAND... shows the lab's logs and powers off if the command fails.
check() {
  name=$1
  shift
  if "$@"; then
    echo "PASS $name"
    return
  fi
  tail -n 25 /var/tmp/cnmsql-lab/log/*.log /var/tmp/cnmsql-lab/n1/log/*.log | cut -c1-400
  /lab/lab kubectl describe pod test
  echo "FAIL $name"
  poweroff -f
}

retry() {
  for _ in $(seq 30); do
    "$@" && return
    sleep 2
  done
  return 1
}

has_limit() { cat /sys/fs/cgroup/cnmsql-lab/n1/kubepods/burstable/pod*/*/"$1" | grep -qx "$2"; }

check "Linux $(uname -r) has only cgroup v2" test -e /sys/fs/cgroup/cgroup.controllers
check "the lab starts" /lab/lab up --built /lab --without-addons
check "the Pod is created" /lab/lab kubectl create --validate=false -f /lab/pod.yaml
check "the Pod is Ready" /lab/lab kubectl wait --for=condition=Ready pod/test --timeout=5m
check "its memory is limited" has_limit memory.max 67108864
check "its CPU is limited" has_limit cpu.max "50000 100000"
check "it reaches itself through a Service" retry /lab/lab kubectl exec test -- /testapp get http://10.96.0.80
check "the lab stops" /lab/lab down
check "its cgroup is removed" test ! -e /sys/fs/cgroup/cnmsql-lab
echo "cgroup v2: passed"
poweroff -f

#!/bin/bash
# run.sh boots Debian's kernel with cgroup v2 only under qemu, and runs guest.sh in it: one lab node and one Pod.
# The guest is emulated in software and has no network device. It does not disturb a lab on this machine.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cache=${CNMSQL_CACHE:-${HOME:-/root}/.cache/cnmsql}
PACKAGES=linux-image-cloud-amd64,busybox-static,kmod,iproute2,nftables,util-linux,mount,libseccomp2

programs=$("$here/../lab" programs)
launcher=$("$here/../lab" launcher)
if ! command -v qemu-system-x86_64 >/dev/null || ! command -v mkfs.ext4 >/dev/null; then
  echo "installing Debian packages: qemu-system-x86 e2fsprogs"
  DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends qemu-system-x86 e2fsprogs >/dev/null
fi
mkdir -p "$cache/vm"
work=$(mktemp -d "$cache/vm/work.XXXXXX")
trap 'rm -rf "$work"' EXIT

# system DIR unpacks the guest's system. It is of this machine's suite, for which the lab's programs are built.
system() {
  local mirror kernel
  DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends mmdebstrap >/dev/null
  mirror=$(apt-get indextargets --format '$(REPO_URI) $(LABEL) $(COMPONENT)' 'Created-By: Packages' |
    awk '$2 == "Debian" && $3 == "main" && !found++ { print $1 }')
  mmdebstrap --quiet --mode=root --variant=extract --include="$PACKAGES" "$suite" "$1" "deb $mirror $suite main"
  # The package base-files, which is not unpacked, has these links since Debian 13.
  for d in bin sbin lib lib64; do [ -e "$1/$d" ] || ln -s "usr/$d" "$1/$d"; done
  kernel=$(ls "$1/lib/modules")
  chroot "$1" /sbin/depmod "$kernel"
}

# initramfs ROOT prints an archive that loads the disk's drivers and starts guest.sh.
initramfs() {
  local dir=$work/initramfs module
  mkdir -p "$dir"/{dev,root}
  cp "$1/bin/busybox" "$dir"
  {
    echo '#!/busybox sh'
    for module in $(chroot "$1" /sbin/modprobe -S "$(ls "$1/lib/modules")" --show-depends -a virtio_pci virtio_blk ext4 |
      awk '$1 == "insmod" && !seen[$2]++ { print $2 }'); do
      cp "$1$module" "$dir"
      echo "/busybox insmod /${module##*/}"
    done
    echo '/busybox mount -t devtmpfs dev /dev && /busybox mount -t ext4 /dev/vda /root && /busybox mount --move /dev /root/dev'
    echo 'exec /busybox switch_root /root /bin/busybox sh /lab/guest.sh'
  } >"$dir/init"
  chmod +x "$dir/init"
  (cd "$dir" && find . | ./busybox cpio -o -H newc 2>/dev/null)
}

suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
system=$cache/vm/$suite-$(sha256sum <<<"$PACKAGES" | cut -c1-8)
if [ ! -d "$system" ]; then
  echo "unpacking Debian $suite for the guest"
  system "$work/system"
  mv -T "$work/system" "$system"
fi

root=$work/root
cp -al "$system" "$root"
mkdir -p "$root"/{dev,proc,sys,run,tmp,root,var/{tmp,lib,log},lab/{bin,images}}
cp -al "$programs/." "$root/lab/bin"
cp "$programs"/../images/{0-pause,2-testapp}.tar "$root/lab/images"
cp "$launcher" "$here/guest.sh" "$here/pod.yaml" "$root/lab"
mkfs.ext4 -q -O ^has_journal -d "$root" "$work/disk" 3G >/dev/null
initramfs "$system" >"$work/initrd"

# With -icount the guest's clock counts instructions, so no timeout in it depends on the speed of the emulation.
timeout --foreground "${VM_TIMEOUT:-40m}" qemu-system-x86_64 -accel tcg,tb-size=1024 -icount shift=0 -cpu Nehalem,+rdrand -m 3G \
  -nodefaults -nic none -display none -serial stdio -no-reboot \
  -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" -kernel "$system"/boot/vmlinuz-* -initrd "$work/initrd" \
  -append "console=ttyS0 quiet panic=-1 cgroup_no_v1=all mitigations=off" </dev/null | tee "$work/console"
grep -q '^cgroup v2: passed' "$work/console"

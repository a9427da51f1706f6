# Writes the guest's kernel and its Debian system into the current folder.
# Arguments: the folder of the Kubernetes programs, Docker Compose, and apt's lists of mirrors.
kubernetes=$1 compose=$2
shift 2

mmdebstrap --variant=apt --dpkgopt=force-unsafe-io \
  --include=linux-image-amd64,systemd-sysv,udev,dbus,zstd,iproute2,iptables,procps,e2fsprogs,fdisk,dmsetup \
  --include=containerd,runc,containernetworking-plugins,docker.io,apparmor,libatomic1 \
  "$(. /etc/os-release && echo "$VERSION_CODENAME")" root "$@"
mv root/boot/vmlinuz-* vmlinuz
mv root/boot/initrd.img-* initrd.img
cp "$kubernetes/kubelet" "$kubernetes/kube-proxy" root/usr/bin/
install -D "$compose" root/usr/libexec/docker/cli-plugins/docker-compose

echo guest > root/etc/hostname
echo '127.0.0.1 localhost guest' > root/etc/hosts
: > root/etc/resolv.conf
echo '/dev/vdb /product ext4 ro' > root/etc/fstab
mkdir root/product
# On a busy machine, the guest needs more than the usual 90 seconds to find its devices.
printf 'DefaultDeviceTimeoutSec=900\nDefaultTimeoutStartSec=900\n' >> root/etc/systemd/system.conf

# The tests talk to this shell. The guest gets an address, but no default route.
cat > root/etc/systemd/system/test-shell.service <<'UNIT'
[Unit]
Requires=dev-vport0p1.device sys-subsystem-net-devices-eth0.device
After=dev-vport0p1.device sys-subsystem-net-devices-eth0.device
[Service]
ExecStartPre=ip address add 10.0.2.15/24 dev eth0
ExecStartPre=ip link set eth0 up
ExecStart=sh -c 'exec sh <>/dev/vport0p1 >&0 2>&0'
[Install]
WantedBy=multi-user.target
UNIT
systemctl --root=root enable test-shell.service
systemctl --root=root disable containerd.service docker.service docker.socket
systemctl --root=root mask timers.target getty.target e2scrub_reap.service

mke2fs -q -t ext4 -d root system.img 8G
rm -rf --one-file-system root

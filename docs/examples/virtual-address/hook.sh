#!/bin/sh
# One broker address for devices that know only one, such as a Tasmota plug. Choose a free address of the
# boxes' network, outside the range of its DHCP server, and write into each box's tardigrade.yaml, once it
# has joined (a gateway that is alone always holds the address):
#
#   authority: { names: [192.168.1.250] }
#   mqtt: { host: 0.0.0.0, port: 8883, tls: { cert: auto, key: auto }, listeners: [{ port: 1883, tls: false }] }
#   virtualAddress: { hook: [/etc/tardigrade/hook.sh, 192.168.1.250, eth0] }
#
# It needs Debian's iproute2 and iputils-arping. Under systemd, add these lines with `systemctl edit tardigrade`:
#
#   [Service]
#   AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW
#   CapabilityBoundingSet=CAP_NET_ADMIN CAP_NET_RAW
#   RestrictAddressFamilies=AF_PACKET
set -eu
address=$1 interface=$2 event=$3

case $event in
  gain | renew)
    # Renewed every 2 s. If the gateway is killed or hangs, the kernel takes the address away before
    # the lease ends. With /32 the box goes on calling others from its own address.
    ip addr replace "$address/32" dev "$interface" valid_lft 5 preferred_lft 5
    # Tells the neighbours, who would go on sending to the former box.
    arping -q -U -c 1 -I "$interface" "$address" &
    ;;
  lose)
    # Also called at each start, when there may be nothing to remove.
    ip addr flush dev "$interface" to "$address/32"
    ;;
esac

/** The addresses of this machine, loopback included. */
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";

/** None where the system does not tell, as under systemd's RestrictAddressFamilies without AF_NETLINK. */
export function ownAddresses(): readonly NetworkInterfaceInfo[] {
  try {
    return Object.values(networkInterfaces()).flatMap((all = []) => all);
  } catch {
    return [];
  }
}

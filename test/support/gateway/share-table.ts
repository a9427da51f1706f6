/** Who serves which device, said by hand. */
import type { DeviceShare, OpenShare, ShareHost } from "../../../host/gateway/data/storing/ownership-gate.ts";

/** Which gateway has which name. */
export class ShareTable {
  readonly #owners = new Map<string, string>();
  readonly #gained = new Map<string, () => void>();
  readonly #hosts = new Map<string, ShareHost>();

  /** A gateway without a lease does not know who owns what. */
  isLeased: (gateway: string) => boolean = () => true;

  shareOf(gateway: string): OpenShare {
    return (host): DeviceShare => {
      this.#hosts.set(gateway, host);
      return {
        serves: (device) => this.#owners.get(device) === gateway,
        owner: (device) => (this.isLeased(gateway) ? this.#owners.get(device) : undefined),
        holder: (device) =>
          [...this.#hosts].find(
            ([name, { local }]) => name !== gateway && [...local()].includes(device),
          )?.[0],
        state: () => {
          const gateways = this.isLeased(gateway) ? [...this.#hosts.keys()].filter(this.isLeased) : [];
          return { gateway, gateways, isSettled: gateways.length > 0 };
        },
        onGained: (listener) => {
          this.#gained.set(gateway, listener);
          return () => undefined;
        },
        close: async () => {
          const own = [...this.#owners].filter(([, owner]) => owner === gateway).map(([name]) => name);
          for (const name of own) this.#owners.delete(name);
          await host.release(own);
          this.#hosts.delete(gateway);
          return { isLast: this.#hosts.size === 0 };
        },
      };
    };
  }
  isMember(gateway: string): boolean {
    return this.#hosts.has(gateway);
  }
  ownerOf(device: string): string | undefined {
    return this.#owners.get(device);
  }
  /** It died, and nobody lets go. */
  forget(gateway: string): void {
    this.#hosts.delete(gateway);
    this.#gained.delete(gateway);
    for (const [name, owner] of this.#owners) if (owner === gateway) this.#owners.delete(name);
  }
  /** Whoever had them lets go first. */
  async give(names: readonly string[], to: string): Promise<void> {
    for (const [gateway, host] of this.#hosts) {
      const gone = names.filter((name) => gateway !== to && this.#owners.get(name) === gateway);
      for (const name of gone) this.#owners.delete(name);
      if (gone.length > 0) await host.release(gone);
    }
    for (const name of names) this.#owners.set(name, to);
    this.#gained.get(to)?.();
  }
}

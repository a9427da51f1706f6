/** An office that one gateway holds at a time, as the replicated store gives it. */
import type { Lock } from "../../../host/cluster/coordination/coordination.ts";

interface Holder {
  readonly name: string;
  isHeld: boolean;
  readonly lost: (() => void)[];
}

export class Office {
  readonly #waiting: { readonly name: string; readonly take: () => void }[] = [];
  #holder: Holder | undefined;
  #token = 0;
  /** Who hears a majority: nobody else is elected. */
  isAble: (name: string) => boolean = () => true;

  elect(name: string, signal: AbortSignal): Promise<Lock> {
    return new Promise((resolve, reject) => {
      const candidate = { name, take: () => resolve(this.#lockOf(name)) };
      const leave = (): void => {
        if (this.#waiting.includes(candidate)) this.#waiting.splice(this.#waiting.indexOf(candidate), 1);
        reject(signal.reason);
      };
      signal.addEventListener("abort", leave, { once: true });
      this.#waiting.push(candidate);
      this.#next();
    });
  }

  /** Its lease is over: it died, or hears no majority. */
  end(name: string, { isDead = false } = {}): void {
    if (isDead)
      for (const one of this.#waiting.filter((waiting) => waiting.name === name))
        this.#waiting.splice(this.#waiting.indexOf(one), 1);
    const holder = this.#holder;
    if (holder?.name !== name) return;
    holder.isHeld = false;
    this.#holder = undefined;
    if (!isDead) for (const call of holder.lost) call();
    this.#next();
  }

  /** Others may be able now. */
  look(): void {
    this.#next();
  }

  #next(): void {
    if (this.#holder !== undefined) return;
    const index = this.#waiting.findIndex(({ name }) => this.isAble(name));
    if (index >= 0) this.#waiting.splice(index, 1)[0]?.take();
  }

  #lockOf(name: string): Lock {
    const holder: Holder = { name, isHeld: true, lost: [] };
    this.#holder = holder;
    this.#token += 1;
    return {
      token: this.#token,
      get isHeld() {
        return holder.isHeld;
      },
      onLost: (listener) => {
        holder.lost.push(listener);
        return () => undefined;
      },
      close: async () => {
        if (this.#holder === holder) this.end(name);
      },
    };
  }
}

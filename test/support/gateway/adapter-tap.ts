/** Lets a test take the reconciler's place at the adapter of one device. */
import type {
  Observation,
  ProxyHandlers,
  ProxyHost,
  ProxySource,
  Write,
} from "../../../host/gateway/devices/links/proxy-port.ts";
import type { Value } from "../../../protocols/messages.generated.ts";

export class AdapterTap {
  readonly observations: Observation[] = [];
  #handlers: ProxyHandlers | undefined;

  around<Source extends ProxySource>(source: Source): Source {
    const listen = source.listen?.bind(source);
    const open = source.open.bind(source);
    source.listen = (host) => listen?.(this.#tapped(host));
    source.open = (host) => open(this.#tapped(host));
    return source;
  }

  async write(state: string, value: Value, more: Partial<Write> = {}) {
    const write = { state, value, isDesired: false, mayHaveTimer: false, isWanted: () => true, ...more };
    return this.#handlers?.onWrite?.(write);
  }

  async set(args: Record<string, Value>) {
    return this.#handlers?.onCommand("set", args, 5000);
  }

  #tapped(host: ProxyHost): ProxyHost {
    return {
      ...host,
      device: (id, handlers, options) => {
        this.#handlers = handlers;
        const port = host.device(id, handlers, options);
        port.observed = (observation) => void this.observations.push(observation);
        return port;
      },
    };
  }
}

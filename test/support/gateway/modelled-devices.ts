/** Third-party devices that a test describes and feeds directly, without a decoder. */

import type { ProxyHost, ProxyPort, ProxySource } from "../../../host/gateway/devices/links/proxy-port.ts";
import type { DeviceModel } from "../../../host/model/device-model.ts";

export class ModelledDevices implements ProxySource {
  host!: ProxyHost;
  readonly #ports = new Map<string, ProxyPort>();

  open(host: ProxyHost): void {
    this.host = host;
    this.#ports.clear();
  }

  close(): void {}

  /** Returns the device's port, and gives the device the model if there is one. */
  port(id: string, model?: Partial<DeviceModel>): ProxyPort {
    const known = this.#ports.get(id);
    const port =
      known ??
      this.host.device(id, {
        onDesired: () => undefined,
        onCommand: async () => undefined,
        onReleased: () => void this.#ports.delete(id),
      });
    this.#ports.set(id, port);
    if (known === undefined || model !== undefined)
      port.describe({ board: "test", app: "test", version: "1", commands: [], metrics: [], ...model });
    port.hasLastWill();
    port.heard();
    return port;
  }
}

/** Sends a frame to a board, and waits for its answer. It stores nothing, and reads only the header. */
import { base64Of, bytesOfBase64 } from "../../../../protocols/bytes.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { deviceTopic } from "../../../../protocols/topic.ts";
import {
  FRAME_MARK,
  FRAME_MS,
  HEADER_BYTES,
  NONCE_AT,
  WIFI_ACTIONS,
  type WifiAction,
} from "../../../../protocols/wifi-change.ts";
import { knownDevice } from "../../../model/known-device.ts";
import type { Serving } from "../../feature-api/declaration.ts";

export interface WifiRelay {
  /** Throws DEVICE_UNKNOWN, NOT_SUPPORTED or REQUEST_INVALID. */
  exchange(frame: {
    readonly device: string;
    readonly action: WifiAction;
    readonly base64: string;
  }): Promise<{ readonly wasSent: boolean; readonly answer?: string | undefined }>;
}

interface Waiting {
  readonly device: string;
  readonly frame: Uint8Array;
  wasSent: boolean;
  end(answer?: string): void;
}

export const openWifiRelay: Serving<WifiRelay> = (host) => {
  // The bridge limits how many requests run at once.
  const waiting = new Set<Waiting>();
  const send = (one: Waiting): void => {
    one.wasSent = true;
    host.broker.publish(deviceTopic(host.site, one.device, "down"), one.frame);
  };
  const exchange: WifiRelay["exchange"] = ({ device, action, base64 }) => {
    knownDevice(host.queries, device);
    if (host.isProxied(device) || host.isCabled(device))
      throw new TardigradeError(
        "NOT_SUPPORTED",
        `${device} is not an ESP32 or Pico W that runs Tardigrade, so it takes no settings from the gateway.`,
      );
    const frame = Uint8Array.of(FRAME_MARK, WIFI_ACTIONS.indexOf(action), ...bytesOfBase64(base64));
    if (frame.length < HEADER_BYTES) throw requestError("The frame is damaged. Use `tardi wifi change`.");
    return new Promise((resolve) => {
      const end = (answer?: string): void => {
        cancel();
        waiting.delete(one);
        resolve({ wasSent: one.wasSent, answer });
      };
      const one: Waiting = { device, frame, wasSent: false, end };
      const cancel = host.clock.alarm(FRAME_MS, () => end());
      waiting.add(one);
      if (host.session(device) !== undefined && !host.isGone(device) && !host.isAsleep(device)) send(one);
    });
  };
  return {
    name: "wifi changes",
    service: { exchange },
    // A board on a battery listens only for a moment after its hello.
    greeted: (device) => {
      for (const one of waiting) if (one.device === device) send(one);
    },
    wifiAnswered: (device, answer) => {
      const nonce = answer.subarray(NONCE_AT, HEADER_BYTES);
      for (const one of waiting)
        if (one.device === device && nonce.every((byte, at) => byte === one.frame[NONCE_AT + at]))
          one.end(base64Of(answer));
    },
    close: () => {
      for (const one of waiting) one.end();
    },
  };
};

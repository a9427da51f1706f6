/** Sends raw readings to InfluxDB or VictoriaMetrics. */
import { isTardigradeError } from "../../protocols/error.ts";
import { postWebhook } from "../io/http/webhook.ts";
import { tagValue } from "../observe/history-text.ts";
import type { FleetConfig } from "./config.ts";
import type { RawSink } from "./write-messages.ts";

/** InfluxDB's nanoseconds end in the year 2262. */
const TIME_MS_MAX = 9e12;

export function lineProtocolSink({ url, token }: NonNullable<FleetConfig["readings"]>): RawSink {
  const headers = {
    "content-type": "text/plain; charset=utf-8",
    ...(token && { authorization: `Token ${token}` }),
  };
  return async (readings) => {
    const lines = readings
      .filter(({ value, timeMs }) => value !== null && Math.abs(timeMs) < TIME_MS_MAX)
      .map(({ of: { site, device, metric }, timeMs, value, nonce }) => {
        // A repetition overwrites its own point, and other readings of that millisecond keep theirs.
        const time = `${Math.round(timeMs)}${String(nonce % 1e6).padStart(6, "0")}`;
        return `reading,device=${device},metric=${tagValue(metric) || "_"},site=${site} value=${value} ${time}\n`;
      });
    if (lines.length === 0) return;
    await postWebhook(new URL(url), lines.join(""), { headers }).catch((error: Error) => {
      // The store refuses these very points. The code is SQL's for a data exception, so they are set aside.
      throw isTardigradeError(error) && (error.context.status === 400 || error.context.status === 422)
        ? Object.assign(new Error(error.message), { code: "22000" })
        : error;
    });
  };
}

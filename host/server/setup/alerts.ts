/** The section `alerts` as the gateway takes it: with receivers that reach real servers. */

import type { Config } from "../../config/load.ts";
import { postWebhook } from "../../io/http/webhook.ts";
import { sendMail } from "../../io/mail.ts";
import type { Broker, Templates } from "../../io/seams.ts";
import type { AlertSettings, AlertsOptions } from "../../model/alerts/settings.ts";
import type { Machine } from "../machine/machine.ts";
import { problemReader } from "../proxy/problems-file.ts";
import type { ShareParts } from "../site/device-ownership.ts";
import type { SiteAccess } from "../site/site-access.ts";

/** `current` returns a new object after each live change. */
export async function openAlerts(
  current: () => Config,
  parts: Pick<ShareParts, "core" | "clock" | "random"> & {
    readonly machine: Machine;
    readonly closers: (() => unknown)[];
    readonly broker: Broker;
    readonly shared: SiteAccess | undefined;
    readonly limitedTags: () => readonly string[];
  },
): Promise<AlertsOptions> {
  let config = current();
  const { broker, clock, shared } = parts;
  let isUp = true;
  const stop = broker.onState((up) => {
    isUp = up;
  });
  const publish = (topic: string, payload: string): void => {
    if (!isUp) throw new Error("The MQTT broker cannot be reached.");
    broker.publish(topic, payload, { qos: 1 });
  };
  let engine: Templates | undefined;
  const templates = async (): Promise<Templates> => {
    engine ??= (await import("../../io/templates.ts")).openTemplates();
    return engine;
  };
  const ways = {
    clock,
    publish,
    templates,
    post: postWebhook,
    mail: sendMail,
    pageUrl: config.http.publicUrl,
  };
  const settingsOf = ({
    alerts,
    heartbeat,
    computed = [],
    outputs = [],
    interlocks = [],
  }: Config): AlertSettings => ({
    ...alerts,
    heartbeat: heartbeat && {
      ...heartbeat,
      send: () => parts.machine.connections.heartbeat(new URL(heartbeat.url ?? "")),
    },
    control: { computed, outputs, interlocks },
    receivers: alerts.receivers.map((one) => parts.machine.connections.receiver(one, ways)),
  });
  let settings = settingsOf(config);
  const site = shared && (await import("../site/site-alerts.ts")).siteAlerts(config.site, shared, parts);
  parts.closers.unshift(stop, () => site?.close());
  return {
    ...(site && { site }),
    // An external broker refuses limited log-ins.
    ...(config.mqtt.mode !== "external" && { limitedTags: parts.limitedTags }),
    proxyProblems: problemReader(config.data, clock),
    settings: () => {
      if (config !== current()) {
        config = current();
        settings = settingsOf(config);
      }
      return settings;
    },
  };
}

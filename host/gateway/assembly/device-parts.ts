/**
 * The way from a device to the log. Links bring its messages, and ingest checks and appends them. Only send()
 * goes the other way.
 */

import { encodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { deviceTopic } from "../../../protocols/topic.ts";
import { guarded } from "../../io/boundary.ts";
import { Ingest } from "../data/ingest/ingest.ts";
import type { CopiedDevice } from "../data/ingest/ingest-options.ts";
import { Departures } from "../data/presence/departures.ts";
import { PresenceBoard } from "../data/presence/presence.ts";
import { isSameApp } from "../data/state/app-states.ts";
import { isFirmwareNews } from "../data/state/device-firmware.ts";
import { sessionOf, stampedMs, storedDevice } from "../data/state/device-row.ts";
import { accountedThrough } from "../data/state/stated-losses.ts";
import { allowedAbsenceMs } from "../data/state/stated-sleep.ts";
import { storedThrough } from "../data/state/stored-numbers.ts";
import { storedMetric, storedValue } from "../data/state/unit-changes.ts";
import { Discards } from "../data/storing/discards.ts";
import { Storing } from "../data/storing/storing.ts";
import { SealedLinks } from "../devices/enrolment/sealed-links.ts";
import type { DeviceLinks } from "../devices/links/device-links.ts";
import { Proxies } from "../devices/links/proxies.ts";
import { serialLinks } from "../devices/links/serial-links.ts";
import type { CommonParts } from "./common-parts.ts";
import type { DataParts } from "./data-parts.ts";
import type { Storage } from "./open-storage.ts";
import type { GatewayOptions } from "./options.ts";

export interface DeviceParts {
  readonly ingest: Ingest;
  readonly presence: PresenceBoard;
  readonly departures: Departures;
  readonly storing: Storing;
  readonly discards: Discards;
  readonly links: DeviceLinks;
  readonly proxies: Proxies;
  readonly sealedLinks: SealedLinks | undefined;
  send(device: string, message: Message): void;
  receive(device: string, payload: Uint8Array): void;
  isProxied(device: string): boolean;
}

/** All parts of a gateway beside its features. */
export type Parts = Storage & CommonParts & DataParts & DeviceParts;
type Earlier = Omit<Parts, keyof DeviceParts>;
/** These parts call each other, so each looks the others up when it needs them. */
type Devices = () => DeviceParts;

export function deviceParts(options: GatewayOptions, parts: Earlier): DeviceParts {
  const { clock, meter } = options;
  const { limits, monitor, ownership, supervisor, features, failed } = parts;
  const { row, state, history, projection, appender, copies, time } = parts;
  const devices: Devices = () => all;
  const isProxied = (device: string): boolean => links.isProxied(device);
  const { send, receive, sealedLinks } = waysOf(options, parts, devices);
  const discards = new Discards(clock, monitor, options.timeZone);
  const storing = storingOf(options, parts, devices);
  const ingest = ingestOf(options, { ...parts, send, isProxied }, devices);
  const presence = new PresenceBoard({
    clock,
    silenceMs: limits.silenceMs,
    onOverdue: (device) => ingest.askForSignOfLife(device),
    onChange: (device, deviceState) => {
      meter.gauge("tardigrade_devices_online", presence.onlineCount);
      features.tell("presence", device, deviceState);
    },
  });
  const departures = new Departures({
    ...{ clock, appender, presence, row, send },
    applied: () => projection.idle(),
    isWelcomed: (device) => ingest.sessions.get(device)?.open === true,
    keepsAwake: (device) => features.keepsAwake(device),
  });
  const links: DeviceLinks = serialLinks(options.serial, {
    clock,
    meter,
    state,
    monitor,
    ingest,
    receive,
    presence,
    supervisor,
    accepts: () => appender.accepts,
    allowedAbsenceMs: (device) => allowedAbsenceMs(row(device) ?? {}),
    onError: (error) => failed("serial", error),
  });
  const proxies = new Proxies({
    ...options,
    monitor,
    links,
    ingest,
    supervisor,
    presence,
    ownership,
    row,
    storing,
    discards,
    appender,
    projection,
    rows: projection.rows,
    time,
    history: (query) => history.raw(state, query).points,
    slot: () => options.copies?.slot?.() ?? 0,
    devicesMax: () => limits.devicesMax * (1 + (copies?.peers.length ?? 0)),
    reportedMs: (device) => stampedMs(row(device), "reported"),
    onMeasured: (device, metric, value, timeMs) => features.tell("measured", device, metric, value, timeMs),
    isReadAtOnce: (device) => features.having("readsAtOnce").some((one) => one.readsAtOnce?.(device)),
    onHeardWhole: () => features.tell("heardWhole"),
    onCutOff: (device, unansweredMs) => features.tell("cutOff", device, unansweredMs),
    onObserved: (device, observation) => features.tell("observed", device, observation),
    onError: (error) => failed("proxies", error),
  });
  const all: DeviceParts = {
    ingest,
    presence,
    departures,
    storing,
    discards,
    links,
    proxies,
    sealedLinks,
    send,
    receive,
    isProxied,
  };
  return all;
}

/** Where a site demands enrolment, the messages of boards are sealed in both directions. */
function waysOf(
  options: GatewayOptions,
  { monitor, failed }: Earlier,
  devices: Devices,
): Pick<DeviceParts, "send" | "receive" | "sealedLinks"> {
  const { site, clock, broker } = options;
  const transmit = (device: string, message: Message): void => {
    if (!devices().links.send(device, message))
      broker.publish(deviceTopic(site, device, "down"), encodeMessage(message));
  };
  const deliver = (device: string, payload: Uint8Array): void => devices().ingest.receive(device, payload);
  const sealedLinks =
    options.enrolment &&
    new SealedLinks(options.enrolment, {
      clock,
      monitor,
      deliver,
      transmit,
      isProxied: (device) => devices().isProxied(device),
      onCut: (device) => {
        devices().ingest.release(device);
        devices().presence.hint(device, "offline");
      },
      onError: (error) => failed("enrolment", error),
    });
  // A device can state numbers, such as its uptime, from which no valid message to it follows.
  const send: typeof transmit = guarded(sealedLinks?.send.bind(sealedLinks) ?? transmit, {
    reports: monitor,
    component: "links",
    senderOf: (device) => `the gateway to ${device}`,
  });
  const receive: typeof deliver = sealedLinks?.receive.bind(sealedLinks) ?? deliver;
  return { send, receive, sealedLinks };
}

function storingOf(
  options: GatewayOptions,
  { ownership, monitor, projection, copies, missed }: Earlier,
  devices: Devices,
): Storing {
  const { site, broker, clock, logger } = options;
  return new Storing({
    site,
    broker,
    clock,
    logger,
    ownership,
    isFull: () => monitor.isRaised("disk-full"),
    boardOf: (device) => projection.rows.get(device)?.board,
    minorOf: (device) => devices().ingest.sessions.get(device)?.minor ?? 0,
    hearsAllNodes: () => copies?.hearsAll ?? true,
    hasCopies: options.copies !== undefined,
    missed,
    onStandInEnded: (device) => {
      const { presence, ingest, isProxied } = devices();
      // A device that has left a stand-in may have gone to another node, which this one could not hear.
      if (!ownership.serves(device) || presence.isGone(device)) presence.leave(device);
      // A board greets again, and its owner answers.
      if (!isProxied(device)) ingest.release(device);
    },
    onShedding: () => devices().proxies.shed(),
  });
}

function ingestOf(
  { clock, meter }: GatewayOptions,
  parts: Earlier & Pick<DeviceParts, "send" | "isProxied">,
  devices: Devices,
): Ingest {
  const { limits, monitor, ownership, features, send, isProxied } = parts;
  const { row, projection, appender, copies, tracer, time } = parts;
  const copiedDevice = (device: string): CopiedDevice | undefined => {
    const known = copies === undefined ? undefined : row(device);
    if (known === undefined) return undefined;
    return {
      session: sessionOf(known),
      storedThrough: (before) => storedThrough(known.numbers, before),
      accounted: accountedThrough(known),
      silentMs: clock.monotonicMs() - projection.touchedMs(known),
      origins: known.boots.map(({ boot, originMs }) => ({ boot, originMs })),
    };
  };
  return new Ingest({
    appender,
    clock,
    monitor,
    meter,
    send,
    isProxied,
    devicesMax: limits.devicesMax,
    isShared: () => ownership.isShared,
    serves: (device) => ownership.serves(device),
    heard: (device, isFromApp) => {
      devices().presence.heard(device, isFromApp);
      devices().departures.heard(device);
    },
    alive: (device) => {
      devices().presence.alive(device);
      devices().departures.heard(device);
    },
    sampling: (device) => tracer?.sampling(device),
    opened: (device) => {
      devices().departures.forget(device);
      if (ownership.serves(device)) features.tell("greeted", device);
    },
    measured: (device, readings) => {
      const known = row(device);
      for (const { metric, value, timeMs } of readings) {
        const stored = known === undefined ? metric : storedMetric(known, metric);
        features.tell("measured", device, stored.name, storedValue(value, metric, stored), timeMs);
      }
      features.tell("heardWhole");
    },
    replacing: (device, hello, life) => features.tell("replacing", device, hello, life),
    unwelcomed: (device, hello) => features.tell("unwelcomed", device, hello),
    notify: (device, message) => {
      if (message.kind === "sleep") devices().departures.ask(device, message);
      else features.tell(message.kind, device, message as never);
    },
    isFirmwareNews: (device, status) => isFirmwareNews(row(device), status),
    reported: (device) => (row(device)?.isReportStale ? undefined : row(device)?.reported),
    statesOfApp: (device, hello) =>
      isSameApp(row(device), hello) ? row(device)?.reported.states : undefined,
    statesIfStopped: (device) => (row(device)?.stopped ? (row(device)?.reported.states ?? []) : undefined),
    namesOf: (device, checksum) => projection.interpreter.namesOf(device, checksum),
    copied: copiedDevice,
    modelOf: (device) => (copies === undefined && !ownership.isShared ? row(device)?.model : undefined),
    lastSeenMs: (device) => row(device)?.lastSeenMs ?? 0,
    lastStepMs: () => time.lastLargeMove?.stepMs ?? 0,
    stored: (device, life) => storedDevice(row(device), life),
    whenMirrored: (call) => (copies === undefined ? call(false) : copies.whenMirrored(() => call(true))),
  });
}

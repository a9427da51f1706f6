/** The operations on the list of devices, and on what users note about a device. */

import { Type } from "typebox";
import { limitError } from "../../../access/principal.ts";
import { knownDevice } from "../../../model/known-device.ts";
import { operation } from "../../../model/operations/operation.ts";
import {
  fields,
  NoFields,
  Nothing,
  OfDevice,
  TAG_CHARS_MAX,
  Word,
} from "../../../model/operations/schema-parts.ts";
import { Device, DevicePatch, Devices } from "../../../model/schemas/devices.ts";
import type { DeviceChoice, DeviceNotes, DeviceSummary } from "../../../model/service/devices.ts";
import { tagOf } from "../../../model/tags.ts";
import { deviceFor, type Visible } from "../../../model/visible.ts";
import { HISTORY_OPERATIONS } from "./history-operations.ts";
import { INSPECTION_OPERATIONS } from "./inspection-operations.ts";

const PAGE_MAX = 1000;

export const OPERATIONS = [
  operation({
    summary: "Lists devices, sorted by id",
    role: "viewer",
    limited: "filtered",
    input: NoFields,
    output: Type.Array(Device),
    mqtt: { verb: "devices" },
    http: {
      method: "GET",
      path: "/api/devices",
      id: "listDevices",
      fields: {
        limit: Type.Integer({
          minimum: 1,
          maximum: PAGE_MAX,
          default: PAGE_MAX,
          description: "Maximum number of devices per page",
        }),
        after: Type.Optional(
          Type.String({
            pattern: "^[a-z0-9-]{1,31}$",
            description:
              "Only devices whose id sorts after this one; pass the `next` value of the previous page.",
          }),
        ),
        tag: Type.Optional(
          Type.String({ minLength: 1, maxLength: TAG_CHARS_MAX, description: "Only devices with this tag" }),
        ),
      },
      response: Devices,
      toResponse: (devices: readonly DeviceSummary[], _input, page) => pageOf(devices, page),
    },
    // Only HTTP adds the fields of a page to the input. One further device shows whether another page follows.
    handle: ({ tag, after, limit = Number.POSITIVE_INFINITY }: DeviceChoice, { service, visible }) =>
      service.devices({ tag, after, limit: limit + 1 }, visible).map((one) => deviceFor(visible, one)),
  }),
  operation({
    summary: "Returns one device",
    role: "viewer",
    limited: "filtered",
    input: OfDevice,
    output: Device,
    mqtt: { verb: "device" },
    http: { method: "GET", path: "/api/devices/:id", id: "getDevice" },
    handle: ({ device }, { service, visible }) => deviceFor(visible, knownDevice(service, device)),
  }),
  operation({
    summary: "Changes a device's label, tags or place, and responds once the change is on disk",
    role: "operator",
    limited: "filtered",
    input: fields({ device: Word, ...DevicePatch.properties }),
    output: Device,
    mqtt: { verb: "device/note" },
    http: {
      method: "PATCH",
      path: "/api/devices/:id",
      id: "renameDevice",
      body: { minProperties: 1, description: "Fields that are absent are not changed." },
    },
    handle: async ({ device, ...notes }, { service, visible }) =>
      deviceFor(visible, await service.note(device, { isConfirmed: false, ...allowedNotes(notes, visible) })),
  }),
  operation({
    summary: "Changes a device's label",
    role: "operator",
    input: fields({ device: Word, label: Type.String({ maxLength: 128 }) }),
    output: Device,
    mqtt: { verb: "device/rename" },
    handle: ({ device, label }, { service }) => service.rename(device, label),
  }),
  operation({
    summary: "Removes a device from all lists until it sends another message",
    role: "operator",
    input: OfDevice,
    output: Nothing,
    mqtt: { verb: "device/remove" },
    http: { method: "DELETE", path: "/api/devices/:id", id: "removeDevice" },
    handle: ({ device }, { service }) => service.remove(device).then(() => ({})),
  }),
  ...HISTORY_OPERATIONS,
  ...INSPECTION_OPERATIONS,
] as const;

/** Tags decide who sees a device. Rules and automations find other devices by a device's label and place. */
function allowedNotes(notes: DeviceNotes, { tags }: Visible): DeviceNotes {
  const { valueLabels: _labels, isOutOfService: _service, ...others } = notes;
  if (tags === undefined || Object.keys(others).length === 0) return notes;
  throw limitError("Changing a device's label, place or tags", tags);
}

/** A fleet server gives it all devices of a site, because an uplink's request has no pages. */
function pageOf(
  devices: readonly DeviceSummary[],
  { limit, after, tag }: { readonly limit: number; readonly after?: string; readonly tag?: string },
): { readonly devices: readonly DeviceSummary[]; readonly next?: string } {
  const wanted = tag === undefined ? undefined : tagOf(tag);
  const sorted = devices
    .filter(({ id }) => after === undefined || id > after)
    .filter(({ tags }) => wanted === undefined || tags?.includes(wanted))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const page = sorted.slice(0, limit);
  const last = page.at(-1);
  return last !== undefined && sorted.length > limit ? { devices: page, next: last.id } : { devices: page };
}

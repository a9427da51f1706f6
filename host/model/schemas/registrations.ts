/** What a gateway knows of a device apart from its messages: the board that has its id, and what waits for it. */
import { type Static, Type } from "typebox";
import { DeviceId, fields, Tag, TimeMs, Word } from "../operations/schema-parts.ts";
import { DesiredChange } from "./shadows.ts";

const BOARD = {
  serial: Type.String({
    minLength: 1,
    maxLength: 64,
    description: "The board's USB serial number, or the MAC address of an ESP32",
  }),
  digest: Type.String({
    maxLength: 64,
    description: "Stands for the revision, the tags and the settings that it gets",
  }),
  isFinished: Type.Boolean({ description: "The board has answered with those" }),
};

export const Registration = Type.Object(
  {
    device: Word,
    by: Type.String({ description: "Who has changed it last" }),
    changedMs: TimeMs("When it was changed last"),
    board: Type.Optional(Type.Object(BOARD)),
    tags: Type.Optional(Type.Array(Type.String(), { description: "Tags that wait for the device" })),
    desired: Type.Optional(DesiredChange),
    refused: Type.Optional(
      Type.Array(Type.String(), { description: "Says why values that have waited could not be given" }),
    ),
  },
  { title: "Registration" },
);
export type Registration = Static<typeof Registration>;

export const Preparation = fields({
  device: DeviceId,
  addTags: Type.Optional(Type.Array(Tag, { maxItems: 64 })),
  removeTags: Type.Optional(Type.Array(Tag, { maxItems: 64 })),
  desired: Type.Optional(DesiredChange),
});
export type Preparation = Static<typeof Preparation>;

export const BoardClaim = fields({
  device: DeviceId,
  ...BOARD,
  replaces: Type.Optional(Type.Boolean({ description: "Takes the id away from another board" })),
});
export type BoardClaim = Static<typeof BoardClaim>;

export interface RegistrationService {
  list(): Promise<Registration[]>;
  /** Returns the ids that have a password or a place in the configuration. */
  expected(): readonly string[];
  /** Rejects with DEVICE_UNKNOWN if nothing expects the device, or with REQUEST_INVALID. */
  prepare(change: Preparation, by: string): Promise<Registration>;
  /** Rejects with REQUEST_INVALID if the board has another id, or the id another board. */
  register(claim: BoardClaim, by: string): Promise<Registration>;
  /** Rejects with DEVICE_UNKNOWN. */
  unregister(device: string): Promise<void>;
}

/** The operations of `tardi crashes replay` and `tardi crashes record`. */
import { Type } from "typebox";
import { sealAnswer } from "../../../../protocols/sealed-answer.ts";
import { AT_OWNER } from "../../../model/operations/call.ts";
import { operation } from "../../../model/operations/operation.ts";
import { Count, fields, listedAs, Word } from "../../../model/operations/schema-parts.ts";
import { Recording } from "../../../model/schemas/crashes.ts";
import { TAKE_RECORDING_MS } from "../../../model/service/crashes.ts";

/** Brokers limit the size of a message, and a release can have a megabyte. */
const PART_BYTES = 144 * 1024;
const PublicKey = Type.String({
  maxLength: 64,
  description:
    "A new public key of X25519, in Base64. The answer is encrypted for it, because every viewer can read answers.",
});
const Sealed = Type.String({ description: "Base64 in the form of protocols/sealed-answer.ts" });

export const OPERATIONS = [
  operation({
    summary: "Lists the recordings that the gateway has of a board, newest first",
    role: "viewer",
    limited: "device",
    input: fields({ device: Word }),
    output: Type.Array(Recording),
    mqtt: { verb: "recordings" },
    http: {
      method: "GET",
      path: "/api/devices/:id/recordings",
      id: "listRecordings",
      ...listedAs("recordings", Recording),
    },
    atOwner: AT_OWNER,
    handle: ({ device }, { service }) => service.recordings(device),
  }),
  operation({
    summary: "Asks a running board for what its flight recorder holds, and answers when that is stored",
    role: "operator",
    limited: "device",
    input: fields({ device: Word }),
    output: Recording,
    mqtt: { verb: "recording/take" },
    http: { method: "POST", path: "/api/devices/:id/recordings", id: "takeRecording" },
    atOwner: { ...AT_OWNER, prepare: (input) => ({ input, timeoutMs: TAKE_RECORDING_MS }) },
    handle: ({ device }, { service }) => service.takeRecording(device),
  }),
  operation({
    summary: "Returns a recording, which holds the app's memory",
    role: "admin",
    input: fields({ device: Word, id: Word, publicKey: PublicKey }),
    output: Type.Object({ sealed: Sealed }),
    mqtt: { verb: "recording/get" },
    atOwner: AT_OWNER,
    handle: async ({ device, id, publicKey }, { service }) => ({
      sealed: await sealAnswer(await service.recordingFile(device, id), publicKey),
    }),
  }),
  operation({
    summary: "Returns a part of a release file, which the replay of a recording needs",
    role: "admin",
    isStep: true,
    input: fields({ id: Word, offset: Count, publicKey: PublicKey }),
    output: Type.Object({ sealed: Sealed, bytes: Count }),
    mqtt: { verb: "release/get" },
    handle: async ({ id, offset, publicKey }, { service }) => {
      const file = await service.releaseFile(id);
      return {
        sealed: await sealAnswer(file.subarray(offset, offset + PART_BYTES), publicKey),
        bytes: file.length,
      };
    },
  }),
] as const;

/** The two requests of `tardi wifi change`. protocols/wifi-change.ts describes their frames. */
import { Type } from "typebox";
import { operationsOn } from "../../../model/operations/operation.ts";
import { fields, Word } from "../../../model/operations/schema-parts.ts";
import type { WifiRelay } from "./relay.ts";

const operation = operationsOn<WifiRelay>();

const base64 = Type.String({ maxLength: 1600, description: "The frame from its nonce on" });
const Relayed = Type.Object({
  wasSent: Type.Boolean({ description: "The board was online" }),
  answer: Type.Optional(Type.String({ description: "The board's frame, in Base64" })),
});

export const OPERATIONS = [
  operation({
    summary: "Passes a Wi-Fi board the order of `tardi wifi change` to try new settings, or to keep them",
    role: "admin",
    input: fields({ device: Word, action: Type.Enum(["try", "keep"]), base64 }),
    output: Relayed,
    mqtt: { verb: "wifi/change" },
    outcome: (output) => ("answer" in output && output.answer !== undefined ? "ok" : "TIMED_OUT"),
    handle: (frame, { service }) => service.exchange(frame),
  }),
  operation({
    summary: "Asks a Wi-Fi board how far a change is, or passes it a piece of the encrypted settings",
    role: "admin",
    input: fields({ device: Word, action: Type.Enum(["ask", "piece"]), base64 }),
    output: Relayed,
    mqtt: { verb: "wifi/step" },
    isStep: true,
    handle: (frame, { service }) => service.exchange(frame),
  }),
] as const;

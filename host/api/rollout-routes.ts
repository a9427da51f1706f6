/** Releases, and their rollouts. */
import type { FastifyInstance } from "fastify";
import { type Static, Type } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import { RELEASE_BYTES_MAX } from "../../protocols/manifest.ts";
import {
  DEVICE_PHASES,
  ROLLOUT_STATES,
  type RolloutRequest,
  type RolloutService,
} from "../gateway/features/rollouts/types.ts";
import { Count, oneOf, TimeMs } from "../gateway/operations/schema-parts.ts";
import { NewRollout, Steer } from "../gateway/requests/bodies.ts";
import type { Identity } from "./identity.ts";
import { NoQuery } from "./request-schemas.ts";
import { doc } from "./routes.ts";

const WASM = "application/wasm";
const Text = Type.String();
const optional = (description: string) => Type.Optional(Type.Number({ description }));

const Release = Type.Object(
  {
    ...{ id: Text, name: Text, version: Text, sequence: Count, key: Text, nextKey: Text },
    ...{ boards: Type.Array(Text), capabilities: Type.Array(Text), isFinal: Type.Boolean() },
    devices: optional("Devices that run this release"),
  },
  { title: "Release" },
);
const Rollout = Type.Object(
  {
    ...{ id: Count, firmware: Text, target: Text, by: Text, startedMs: TimeMs("When the rollout started") },
    ...{
      state: oneOf(ROLLOUT_STATES),
      sinceMs: TimeMs("When this state was entered"),
      reason: Type.Optional(Text),
    },
    ...{ watchMs: Count, wave: Count, problems: Type.Array(Type.Object({ device: Text, problem: Text })) },
    comparison: Type.Optional(Type.Object({ before: Text, changes: Type.Array(Text) })),
    waves: Type.Array(
      Type.Object(Object.fromEntries(DEVICE_PHASES.map((phase) => [phase, Type.Optional(Count)]))),
    ),
  },
  { title: "Rollout" },
);
const Firmware = Type.Object(
  { releases: Type.Array(Release), rollouts: Type.Array(Rollout) },
  { title: "Firmware" },
);
const Inspection = Type.Object(
  {
    picture: Type.String({ description: "SVG" }),
    callbacks: Type.Array(
      Type.Object({
        ...{ name: Text, touches: Type.Array(Text) },
        ...{
          stackBytes: optional("Worst-case stack use on a Pico"),
          cycles: optional("Worst-case CPU cycles on a Pico"),
        },
      }),
    ),
    flows: Type.Array(Type.Object({ from: Type.Array(Text), to: Text })),
    doubts: Type.Array(Text),
  },
  { title: "Inspection" },
);
const WhichRelease = Type.Object({ id: Type.String({ maxLength: 64, description: "Id of the release" }) });
const Which = Type.Object({
  id: Type.String({ pattern: "^[0-9]{1,9}$", description: "Number of the rollout" }),
});

export function addRolloutRoutes(
  app: FastifyInstance,
  { service, identity }: { readonly service: RolloutService; readonly identity: Identity },
): void {
  const route = (described: ReturnType<typeof doc>, more: object = {}) => ({
    schema: { ...described, querystring: NoQuery, ...more },
  });
  app.get(
    "/api/firmware",
    route(doc("getFirmware", "Lists releases and rollouts, newest first", Firmware)),
    () => service.firmware(),
  );
  app.get<{ Params: Static<typeof WhichRelease> }>(
    "/api/releases/:id/inspection",
    route(doc("inspectRelease", "Shows which pins, buses and resources a release can use", Inspection), {
      params: WhichRelease,
    }),
    (request) => service.inspectRelease(request.params.id.toLowerCase()),
  );
  app.post<{ Body: RolloutRequest }>(
    "/api/rollouts",
    route(doc("startRollout", "Installs a release on a device, or in waves on a group", Rollout), {
      body: NewRollout,
    }),
    (request) => service.startRollout(request.body, identity.nameOf(request)),
  );
  app.patch<{ Params: Static<typeof Which>; Body: Static<typeof Steer> }>(
    "/api/rollouts/:id",
    route(doc("steerRollout", "Pauses, resumes or rolls back a rollout", Rollout), {
      params: Which,
      body: Steer,
    }),
    (request) =>
      service.steerRollout(Number(request.params.id), request.body.action, identity.nameOf(request)),
  );
  // In a scope of its own, since no other route takes a file.
  app.register(async (scope) => {
    scope.addContentTypeParser(WASM, { parseAs: "buffer" }, (_request, body, done) => done(null, body));
    const described = doc(
      "addRelease",
      `Verifies and stores a file from \`tardi release\`, sent as ${WASM}`,
      Release,
    );
    const file = { consumes: [WASM], body: Type.Unknown({ description: "The release file" }) };
    scope.post("/api/releases", { ...route(described, file), bodyLimit: RELEASE_BYTES_MAX }, ({ body }) => {
      if (body instanceof Uint8Array) return service.addRelease(body);
      throw new TardigradeError(
        "REQUEST_INVALID",
        `Send the release file as the request body, with Content-Type: ${WASM}.`,
      );
    });
  });
}

/**
 * Commands and desired state for all devices that have a tag. The answer is written while they answer, a line
 * a device, and is one JSON document at the end: who reads it line by line sees how far it is.
 */
import { PassThrough } from "node:stream";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { endOf } from "../gateway/features/groups/group-report.ts";
import type { GatewayService, GroupOutcome, GroupRun } from "../gateway/service.ts";
import { endings } from "./audit-hook.ts";
import * as requests from "./request-schemas.ts";
import { doc } from "./routes.ts";
import * as schemas from "./schemas.ts";

export function addGroupRoutes(
  app: FastifyInstance,
  { service }: { readonly service: GatewayService },
): void {
  app.post<{ Params: requests.TagParams; Body: requests.CommandBody; Headers: requests.CommandHeaders }>(
    "/api/tags/:tag/commands",
    {
      schema: {
        ...doc(
          "sendGroupCommand",
          "Sends a command to all devices with a tag, and streams one line per device as it responds",
          schemas.GroupReport,
        ),
        params: requests.TagParams,
        querystring: requests.NoQuery,
        headers: requests.CommandHeaders,
        body: requests.CommandBody,
      },
    },
    (request, reply) => {
      const { params, body, headers } = request;
      const key = headers["idempotency-key"];
      const command = key === undefined ? body : { ...body, idempotencyKey: key };
      return written(request, reply, (tell) => service.commandGroup(params.tag, command, tell));
    },
  );
  app.patch<{ Params: requests.TagParams; Body: requests.ShadowPatch }>(
    "/api/tags/:tag/shadow",
    {
      schema: {
        ...doc(
          "patchGroupShadow",
          "Changes the desired settings of all devices with a tag, and streams one line per device once its change is on disk",
          schemas.GroupReport,
        ),
        params: requests.TagParams,
        querystring: requests.NoQuery,
        body: requests.ShadowPatch,
      },
    },
    (request, reply) => {
      const { params, body } = request;
      return written(request, reply, (tell) => service.setDesiredGroup(params.tag, body.desired, tell));
    },
  );
}

/** Who asked may go away: the devices are asked all the same. */
function written(
  request: FastifyRequest,
  reply: FastifyReply,
  begin: (tell: (outcome: GroupOutcome) => void) => GroupRun,
): FastifyReply {
  const lines = new PassThrough();
  const told: GroupOutcome[] = [];
  const write = (text: string): void => {
    if (!lines.destroyed) lines.write(text);
  };
  const { tag, devices, outcomes } = begin((outcome) => {
    write(`${told.length === 0 ? "" : ",\n"}${JSON.stringify(outcome)}`);
    told.push(outcome);
  });
  endings.set(request, () => endOf({ outcomes: told }));
  write(`{"tag":"${tag}","devices":${devices.length},"outcomes":[\n`);
  outcomes.then(() => {
    if (!lines.destroyed) lines.end("\n]}\n");
  });
  return reply.type("application/json; charset=utf-8").send(lines);
}

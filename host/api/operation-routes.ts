/** Makes an HTTP route from each row of the gateway's operations. */

import { PassThrough } from "node:stream";
import type { FastifyInstance, FastifyReply, FastifyRequest, FastifySchema } from "fastify";
import { type TProperties, Type } from "typebox";
import { OPERATIONS } from "../gateway/assembly/operation-table.ts";
import type { Caller } from "../gateway/feature-api/dispatcher.ts";
import type { Clock } from "../io/seams.ts";
import { groupOutcome } from "../model/group-report.ts";
import type { ListedOperation } from "../model/operations/operation.ts";
import { closed, DeviceId } from "../model/operations/schema-parts.ts";
import type { GroupOutcome, GroupRun } from "../model/service/groups.ts";
import type { GatewayService } from "../model/service/service.ts";
import { endings } from "./audit-hook.ts";
import { callerSignalOf } from "./caller-signal.ts";
import type { Identity } from "./identity.ts";
import { doc } from "./route-docs.ts";

type Route = NonNullable<ListedOperation["http"]>;
type Fields = Readonly<Record<string, unknown>>;

export interface OperationRouteParts {
  readonly operationsFor: (request: FastifyRequest) => Runner;
  /** It is absent at a fleet server, which passes the operations on to a site. */
  readonly service?: GatewayService;
  readonly identity: Pick<Identity, "nameOf" | "tagsOf">;
  readonly clock: Clock;
}

/** A gateway's dispatcher, or what passes an operation on to a site. */
export interface Runner {
  run(operation: ListedOperation, input: Fields, caller: Caller): unknown;
}

export function addOperationRoutes(
  app: FastifyInstance,
  parts: OperationRouteParts,
  operations = OPERATIONS,
): void {
  for (const operation of operations) {
    const { http: route, role } = operation;
    if (route === undefined) continue;
    app.route({
      method: route.method,
      url: route.path,
      config: { role, keepsLimit: operation.limited !== undefined },
      schema: routeSchema(operation, route),
      handler: (request, reply) => answer({ operation, route, request, reply }, parts),
    });
  }
}

/** Divides the fields among path, headers, and query or body. */
function routeSchema({ summary, input, output }: ListedOperation, route: Route): FastifySchema {
  const rest: TProperties = { ...input.properties, ...route.fields };
  for (const name of route.without ?? []) delete rest[name];
  const take = (names: readonly string[]): TProperties => {
    const taken = Object.fromEntries(Object.entries(rest).filter(([name]) => names.includes(name)));
    for (const name of names) delete rest[name];
    return taken;
  };
  const inPath = [...route.path.matchAll(/:(\w+)/g)].map(([, name = ""]) => name);
  const params = take(isOfDevice(route) ? ["device"] : inPath);
  const headers = take(route.headers ?? []);
  const hasBody = route.method === "POST" || route.method === "PATCH";
  return {
    ...doc(route.id, route.summary ?? summary, route.response ?? output),
    ...(inPath.length > 0 && { params: Type.Object(isOfDevice(route) ? { id: DeviceId } : params, closed) }),
    ...(route.headers !== undefined && { headers: Type.Object(headers) }),
    querystring: Type.Object(hasBody ? {} : rest, closed),
    ...(hasBody && { body: Type.Object(rest, { ...closed, ...route.body }) }),
  };
}

function isOfDevice({ path }: Route): boolean {
  return path.startsWith("/api/devices/:id");
}

interface Exchange {
  readonly operation: ListedOperation;
  readonly route: Route;
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
}

async function answer(
  exchange: Exchange,
  { operationsFor, service, identity, clock }: OperationRouteParts,
): Promise<unknown> {
  const { operation, route, request, reply } = exchange;
  const operations = operationsFor(request);
  const given = fieldsOf(request, route);
  const input = route.toInput?.(given, { clock }) ?? given;
  const caller = {
    by: identity.nameOf(request),
    tags: identity.tagsOf(request),
    from: request.ip,
    signal: callerSignalOf(reply),
    check: () => service && route.check?.(input, service),
  };
  if (operation.isForGroup)
    return streamGroup(exchange, (tell) => operations.run(operation, input, { ...caller, tell }) as GroupRun);
  const output = await operations.run(operation, input, caller);
  const outcome = operation.outcome?.(output);
  if (outcome !== undefined) endings.set(request, () => outcome);
  if (route.etag !== undefined) reply.header("etag", `"${route.etag(output)}"`);
  return route.toResponse?.(output, input, given) ?? output;
}

/** Returns the request's fields, which fastify has checked. */
function fieldsOf({ params, query, body, headers }: FastifyRequest, route: Route): Fields {
  const inPath = params as Fields;
  const named = (route.headers ?? []).filter((name) => headers[name] !== undefined);
  return {
    // A DELETE may come with a body, and no schema has checked that.
    ...((route.method === "POST" || route.method === "PATCH" ? body : query) as Fields),
    ...Object.fromEntries(named.map((name) => [name, headers[name]])),
    ...(isOfDevice(route) ? { device: inPath.id } : inPath),
  };
}

/**
 * Writes a line for each device as it answers. The whole is one JSON document, and a client that reads it
 * line by line sees the progress. If the client goes away, the devices are still asked.
 */
function streamGroup(
  { request, reply }: Exchange,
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
  endings.set(request, () => groupOutcome({ outcomes: told }));
  write(`{"tag":"${tag}","devices":${devices.length},"outcomes":[\n`);
  outcomes.then(() => {
    if (!lines.destroyed) lines.end("\n]}\n");
  });
  return reply.type("application/json; charset=utf-8").send(lines);
}

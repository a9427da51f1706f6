/** Finds what is wrong with a proxy's services and canaries, for the gateway's alerts. */
import type { ProxyProblem } from "../../model/alerts/settings.ts";
import type { Service } from "./service.ts";
import type { Table } from "./table.ts";

/** A service that restarts is no reason to call anybody. */
const FAILING_MS = 30_000;

/** Returns a function that is to be called every few seconds, with a monotonic time. */
export function problemFinder(table: Pick<Table, "services" | "routes">): (nowMs: number) => ProxyProblem[] {
  let sinceMs = new Map<string, number>();
  return (nowMs) => {
    const failing = [...table.services.values()].flatMap(problemsOf);
    sinceMs = new Map(failing.map(({ id }) => [id, sinceMs.get(id) ?? nowMs]));
    const canaries = table.routes.flatMap(
      ({ settings: { canary, host = "", path }, takenBack }): ProxyProblem[] =>
        canary === undefined || takenBack === undefined
          ? []
          : [
              {
                id: `canary ${canary.service} ${host}${path}`,
                code: "CANARY_ROLLED_BACK",
                summary: `The canary ${canary.service} of ${host}${path} was rolled back: ${takenBack}`,
              },
            ],
    );
    return [...failing.filter(({ id }) => nowMs - (sinceMs.get(id) ?? nowMs) >= FAILING_MS), ...canaries];
  };
}

function problemsOf({ settings: { name }, instances }: Service): ProxyProblem[] {
  const id = `service ${name}`;
  if (instances.length === 0)
    return [{ id, code: "SERVICE_DOWN", summary: `No node announces the service ${name}` }];
  const paused = instances.filter(({ health }) => health.pause !== undefined);
  if (paused.length === 0) return [];
  const code = paused.length === instances.length ? "SERVICE_DOWN" : "SERVICE_DEGRADED";
  return [
    { id, code, summary: `The service ${name} keeps failing at ${paused.map(({ url }) => url).join(", ")}` },
  ];
}

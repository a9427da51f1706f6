/** The plan of a rollout, and the findings that it groups. */
import {
  FINDING_KINDS,
  FINDING_TITLES,
  isOfAll,
  type PlanFinding,
  planSummary,
  type RolloutPlan,
} from "../../../model/service/rollout-plan.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { Prose } from "../../components/parts.tsx";

const NAMED_MAX = 8;
const DETAILS_MAX = 4;

export function Plan({ plan }: { readonly plan: RolloutPlan }) {
  return (
    <section class="plan" aria-label="Plan">
      <h3>
        Plan for {plan.firmware} to {plan.target}: {planSummary(plan)}
      </h3>
      {plan.builds.map(({ revision, count, devices }) => (
        <Named
          key={revision ?? ""}
          title={revision === undefined ? "To be updated:" : `Revision ${revision}:`}
          count={count}
          devices={devices.map((device) => ({ device }))}
        />
      ))}
      <Findings findings={plan.findings} plan={plan} />
    </section>
  );
}

export function Findings({
  findings,
  plan,
}: {
  readonly findings: readonly PlanFinding[];
  readonly plan?: RolloutPlan;
}) {
  const kinds = FINDING_KINDS.filter((kind) => findings.some((one) => one.kind === kind));
  return (
    <>
      {kinds.map((kind) => (
        <div key={kind} class="findings" data-kind={kind}>
          <strong>{FINDING_TITLES[kind]}</strong>
          <ul>
            {findings
              .filter((one) => one.kind === kind)
              .map((finding) => (
                <li key={finding.text}>
                  <Prose text={finding.text} />
                  {!isOfAll(finding, plan) && <Named count={finding.count} devices={finding.devices} />}
                </li>
              ))}
          </ul>
        </div>
      ))}
    </>
  );
}

function Named({
  title,
  count,
  devices,
}: Pick<PlanFinding, "count" | "devices"> & { readonly title?: string }) {
  const shown = devices.slice(
    0,
    devices.some(({ detail }) => detail !== undefined) ? DETAILS_MAX : NAMED_MAX,
  );
  return (
    <p class="named">
      {title}
      {shown.map(({ device, detail }) => (
        <span key={device}>
          <DeviceLink id={device} /> {detail !== undefined && <small>{detail}</small>}
        </span>
      ))}
      {count > shown.length && `and ${count - shown.length} more`}
    </p>
  );
}

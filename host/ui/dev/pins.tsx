/** The levels of a simulated board's pins in the last seconds. */
import { type BoardView, type PinView, TRACE_SECONDS } from "../../develop/web/types.ts";
import { Panel } from "./panel.tsx";

/** `file` is the address of the whole recording. */
export function Pins({
  board: { pins, pinPrefix },
  file,
}: {
  readonly board: BoardView;
  readonly file: string;
}) {
  const link = (
    <a class="button" href={file} download="pins.vcd">
      Export as VCD
    </a>
  );
  return (
    <Panel name={`Pins in the last ${TRACE_SECONDS} seconds`} link={link}>
      <ul class="rows">
        {pins.map((one) => (
          <Pin key={one.pin} prefix={pinPrefix} {...one} />
        ))}
      </ul>
    </Panel>
  );
}

function Pin({ prefix, pin, state, trace }: PinView & { readonly prefix: string }) {
  const steps = [...trace.matchAll(/0+|1+|x/g)].map(({ 0: run, index }, at) => {
    const y = run[0] === "1" ? 1 : 9;
    return `${at === 0 ? "M" : "L"}${index} ${y}${run === "x" ? "V1h.5V9" : ""}H${index + run.length}`;
  });
  return (
    <li>
      <span class="light" style={{ background: state === "low" ? "black" : "limegreen" }} />
      <span class="pin">
        <strong>{prefix + pin}</strong> {state}
      </span>
      <svg class="wave" viewBox={`0 0 ${trace.length} 10`} preserveAspectRatio="none" aria-hidden="true">
        <path d={steps.join("")} />
      </svg>
    </li>
  );
}

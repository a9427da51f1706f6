/** A valve that is closed without power. It closes by itself after 30 minutes, whatever the site says. */
import { Output, state } from "tardigrade/app";

const OPEN_MS_MAX = 30 * 60_000;

// The system enforces this second limit even if the app hangs.
const coil = new Output(7, { offLevel: "high", maxOnMs: OPEN_MS_MAX + 10_000 });
const open = state("open", false, { label: "Valve", isSettable: true });

let timer = 0;

function move(isOpen: boolean) {
  if (isOpen) timer = setTimeout(() => open.set(false), OPEN_MS_MAX);
  else clearTimeout(timer);
  coil.write(isOpen);
  open.set(coil.isOn);
}

export function setup() {
  open.onChange(move);
}

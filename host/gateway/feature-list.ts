/** Every feature that declares operations, settings or metrics. To add one, add its line. */
export { alerts } from "./features/alerts/index.ts";
export { appTopics } from "./features/app-topics/index.ts";
export { apply } from "./features/apply/index.ts";
export { commands } from "./features/commands/index.ts";
export { consumption } from "./features/consumption/index.ts";
export { devices } from "./features/devices/index.ts";
export { enrolment } from "./features/enrolment/index.ts";
export { forwarding } from "./features/forwarding/index.ts";
export { groups } from "./features/groups/index.ts";
export { health } from "./features/health/index.ts";
export { insight } from "./features/insight/index.ts";
export { recovery } from "./features/recovery/index.ts";
export { rollouts } from "./features/rollouts/index.ts";
export { shadows } from "./features/shadows/index.ts";
export { sightings } from "./features/sightings/index.ts";
export { sparkplug } from "./features/sparkplug/index.ts";
export { traces } from "./features/traces/index.ts";

/** The sections `devices` and `dashboards` of tardigrade.yaml. */
import { type Static, Type } from "typebox";
import { LIMITS } from "../../../../protocols/table.ts";
import type { Path } from "../../../io/yaml/path.ts";
import { closed, text } from "../../../io/yaml/schema-parts.ts";
import { problemsOf } from "../../../model/dashboards/layout.ts";
import { Layout } from "../../../model/dashboards/schemas.ts";
import { TAGS_MAX } from "../../../model/tags.ts";

const NAME = { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" };

export const DeviceList = Type.Array(
  Type.Object(
    {
      id: text("Id of the device, which need not have connected yet", NAME),
      label: Type.Optional(text("Name that people see")),
      tags: Type.Optional(
        Type.Array(text("A tag, such as greenhouse-2", NAME), {
          maxItems: TAGS_MAX,
          description: "Tags of the device",
        }),
      ),
      place: Type.Optional(text("Where the device is installed")),
    },
    closed,
  ),
  { maxItems: 10_000, description: "Names, tags and places of devices" },
);

export const DashboardList = Type.Array(Layout, { maxItems: 1000, description: "Saved dashboards" });

export interface Declarations {
  readonly devices?: Static<typeof DeviceList>;
  readonly dashboards?: Static<typeof DashboardList>;
}

type Add = (path: Path, message: string) => void;

export function checkDevices(devices: Static<typeof DeviceList>, add: Add): void {
  checkIds("devices", devices, add);
  for (const [at, device] of devices.entries())
    for (const field of ["label", "place"] as const)
      if (new TextEncoder().encode(device[field]).length > LIMITS.LABEL_BYTES_MAX)
        add(
          ["devices", at, field],
          `devices[${at}].${field} must have at most ${LIMITS.LABEL_BYTES_MAX} bytes of UTF-8`,
        );
}

export function checkDashboards(dashboards: Static<typeof DashboardList>, add: Add): void {
  checkIds("dashboards", dashboards, add);
  for (const [at, dashboard] of dashboards.entries())
    for (const { path, message } of problemsOf(dashboard))
      add(["dashboards", at, ...path], `dashboards[${at}].${message}`);
}

function checkIds(section: string, entries: readonly { readonly id: string }[], add: Add): void {
  const seen = new Set<string>();
  for (const [at, { id }] of entries.entries()) {
    if (seen.has(id)) add([section, at, "id"], `${section} has the id "${id}" twice; keep one entry`);
    seen.add(id);
  }
}

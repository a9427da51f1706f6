/** Where an admin sets a site up: devices, alert rules, receivers, log-ins, backups and nodes. */
import { Empty } from "../../components/parts.tsx";
import { setParams, useRoute } from "../../route.ts";
import { useStore } from "../../store.ts";
import { Access } from "./access.tsx";
import { Maintenance, Receivers, Rules } from "./alert-lists.tsx";
import { AutomationList, ComputedValues, Variables } from "./automation-lists.tsx";
import { Connect } from "./connect.tsx";
import { SiteSetup } from "./site.tsx";

const PARTS = [
  { id: "devices", name: "Devices", Content: Connect },
  { id: "rules", name: "Alert rules", Content: Rules },
  { id: "computed", name: "Computed values", Content: ComputedValues },
  { id: "variables", name: "Variables", Content: Variables },
  { id: "automations", name: "Automations", Content: AutomationList },
  { id: "receivers", name: "Receivers", Content: Receivers },
  { id: "maintenance", name: "Maintenance", Content: Maintenance },
  { id: "access", name: "Access", Content: Access },
  { id: "site", name: "Backup and nodes", Content: SiteSetup },
] as const;

export function Setup() {
  const { session } = useStore();
  const { params } = useRoute();
  const shown = PARTS.find(({ id }) => id === params.get("part")) ?? PARTS[0];
  return (
    <>
      <h1>Setup</h1>
      {session?.role === "admin" ? (
        <>
          <div class="actions">
            {PARTS.map(({ id, name }) => (
              <button
                key={id}
                type="button"
                aria-pressed={id === shown.id}
                onClick={() => setParams({ part: id }, "pushState")}
              >
                {name}
              </button>
            ))}
            <a class="button" href="#/settings">
              All settings
            </a>
          </div>
          <shown.Content />
        </>
      ) : (
        <Empty title="This needs the role admin">Ask an admin of this site to make the change.</Empty>
      )}
    </>
  );
}

/** The steps of a site's scenario that expect or forbid alerts. */
import { isOpen } from "../../../model/alerts/records.ts";
import type { AlertView } from "../../../model/service/service.ts";
import type { YamlEntry } from "../firmware/yaml-entry.ts";
import type { ScriptedSite } from "./scripted-site.ts";

/** Returns why the step has failed. */
type Check = (site: ScriptedSite) => string | undefined;

export function expectAlert(entry: YamlEntry): Check {
  const wanted = entry.text();
  return (site) => {
    const open = (wanted === "none" ? unexpectedIn(site) : openIn(site)).map(textOf);
    // A summary has a value's label, whereas the id has its name.
    const texts = [...open, ...openIn(site).flatMap(({ id, effects = [] }) => [id, ...effects])];
    const isMet = wanted === "none" ? open.length === 0 : texts.some((text) => text.includes(wanted));
    return isMet ? undefined : `expected the alert ${wanted}, but saw ${open.join("; ") || "none"}`;
  };
}

export function forbidAlert(entry: YamlEntry): Check {
  const unwanted = entry.text();
  return (site) => {
    const seen = openIn(site)
      .map(textOf)
      .filter((text) => text.includes(unwanted));
    return seen.length === 0 ? undefined : `expected no alert ${unwanted}, but saw ${seen.join("; ")}`;
  };
}

/** Only the scenario's own power cut can make the gateway absent. */
function unexpectedIn(site: ScriptedSite): readonly AlertView[] {
  return openIn(site).filter((one) => !site.hasTaken(one) && one.code !== "GATEWAY_ABSENT");
}

function openIn({ gateway }: ScriptedSite): readonly AlertView[] {
  return gateway.alerts().filter(isOpen);
}

function textOf({ code, summary }: AlertView): string {
  return `${code} ${summary}`;
}

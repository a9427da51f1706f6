/** The steps of a site's scenario that expect or forbid alerts. */
import { isOpen } from "../../../model/alerts/records.ts";
import type { AlertView } from "../../../model/service/service.ts";
import type { YamlEntry } from "../firmware/yaml-entry.ts";
import type { ScriptedSite } from "./scripted-site.ts";

/** Returns why the step has failed. */
type Check = (site: ScriptedSite) => string | undefined;

/** Scenarios of version 0.4.0 do not reckon with these alerts, and must keep passing. */
const DOUBT_CODES = ["RULE_MISMATCH", "HAZARD_UNREADABLE"];

export class AlertExpectations {
  /** A code leaves this set when a step names it. All steps are read before the first one runs. */
  readonly #tolerated = new Set(DOUBT_CODES);
  /** By the id of the alert. */
  readonly #warnings = new Map<string, string>();

  /** Each names a tolerated alert, and the first step that has met it. */
  get warnings(): readonly string[] {
    return [...this.#warnings.values()];
  }

  expect(entry: YamlEntry): Check {
    const wanted = this.#textIn(entry);
    return (site) => {
      const open = (wanted === "none" ? this.#unexpected(site, entry) : openIn(site)).map(textOf);
      // A summary has a value's label, whereas the id has its name.
      const texts = [...open, ...openIn(site).flatMap(({ id, effects = [] }) => [id, ...effects])];
      const isMet = wanted === "none" ? open.length === 0 : texts.some((text) => text.includes(wanted));
      return isMet ? undefined : `expected the alert ${wanted}, but saw ${open.join("; ") || "none"}`;
    };
  }

  forbid(entry: YamlEntry): Check {
    const unwanted = this.#textIn(entry);
    return (site) => {
      const seen = openIn(site)
        .map(textOf)
        .filter((text) => text.includes(unwanted));
      return seen.length === 0 ? undefined : `expected no alert ${unwanted}, but saw ${seen.join("; ")}`;
    };
  }

  #textIn(entry: YamlEntry): string {
    const text = entry.text();
    for (const code of DOUBT_CODES) if (text.includes(code)) this.#tolerated.delete(code);
    return text;
  }

  #unexpected(site: ScriptedSite, { place }: YamlEntry): readonly AlertView[] {
    // Only the scenario's own power cut can make the gateway absent.
    const open = openIn(site).filter((one) => !site.hasTaken(one) && one.code !== "GATEWAY_ABSENT");
    for (const one of open)
      if (this.#tolerated.has(one.code) && !this.#warnings.has(one.id))
        this.#warnings.set(one.id, `${place}: expected no alert, but saw ${textOf(one)}.`);
    return open.filter(({ code }) => !this.#tolerated.has(code));
  }
}

function openIn({ gateway }: ScriptedSite): readonly AlertView[] {
  return gateway.alerts().filter(isOpen);
}

function textOf({ code, summary }: AlertView): string {
  return `${code} ${summary}`;
}

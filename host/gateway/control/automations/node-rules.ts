/**
 * Compares this node's rules with those of the site's other nodes. Each node reads its own file, so one of them may
 * lack an interlock. It must not take the decision of that interlock for a leftover, and somebody must be told.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { isSame, sortedJson } from "../../../core/three-way.ts";
import type { NodeRulebook } from "../../../model/alerts/records.ts";
import type { AutomationSettings } from "../../../model/service/automations.ts";
import type { AlertParts } from "../alert-parts.ts";

const SECTIONS = ["interlocks", "outputs", "automations", "computed", "variables"] as const;
const ALERT = "rules of nodes";
/** The nodes take a change of the site's settings in turns, and a person may be editing their files. */
const PATIENCE_MS = 5 * 60_000;

export class NodeRules {
  readonly #parts: AlertParts;
  #own: Omit<NodeRulebook, "dropped"> = { sections: {}, holders: [] };
  #isWriting = false;
  #differsSinceMs: number | undefined;

  constructor(parts: AlertParts) {
    this.#parts = parts;
  }

  configure(settings: AutomationSettings): void {
    const { interlocks = [], outputs = [] } = settings;
    const digestOf = (entries: readonly object[] = []): number =>
      checksumOf(entries.map(sortedJson).sort().join());
    this.#own = {
      sections: Object.fromEntries(SECTIONS.map((section) => [section, digestOf(settings[section])])),
      holders: [
        ...interlocks.map(({ name }) => checksumOf(`interlock ${name}`)),
        ...outputs.map(({ name }) => checksumOf(`condition ${name}`)),
      ],
    };
  }

  /** Returns whether an author, such as "interlock leak", may be an entry that this node has never had. */
  isOfOtherNode(by: string): boolean {
    const { host, alerting } = this.#parts;
    if (!host.ownership.isShared) return false;
    if (!alerting.site.records.isLoaded) return true;
    const [holder, own] = [checksumOf(by), this.#rulebook()];
    return ![...own.holders, ...own.dropped].includes(holder) && this.#othersHave(holder);
  }

  tick(): void {
    const { host, alerting } = this.#parts;
    const { records } = alerting.site;
    const name = host.ownership.state()?.gateway;
    if (name === undefined || !records.isLoaded) return;
    const own = this.#rulebook();
    if (!this.#isWriting && !isSame(own, records.all("rulebooks").get(name))) {
      this.#isWriting = true;
      records
        .write("rulebooks", name, own)
        .catch(ignoring(OUTAGES, DISK_FAILURES))
        .finally(() => {
          this.#isWriting = false;
        });
    }
    if (host.ownership.isSpokesman) this.#report(name);
    else this.#differsSinceMs = undefined;
  }

  #rulebook(): NodeRulebook {
    const { host, alerting } = this.#parts;
    const before = alerting.site.records.all("rulebooks").get(host.ownership.state()?.gateway ?? "");
    const dropped = [...(before?.holders ?? []), ...(before?.dropped ?? [])].filter(
      (holder) => !this.#own.holders.includes(holder) && this.#othersHave(holder),
    );
    return { ...this.#own, dropped };
  }

  #othersHave(holder: number): boolean {
    const { host, alerting } = this.#parts;
    const own = host.ownership.state()?.gateway;
    const all = alerting.site.records.all("rulebooks").entries();
    return all.some(([name, { holders }]) => name !== own && holders.includes(holder));
  }

  /** A node that is down has an alert of its own, and takes the site's settings when it returns. */
  #report(name: string): void {
    const { host, alerting, findings } = this.#parts;
    const rulebooks = alerting.site.records.all("rulebooks");
    const differsIn = (node: string): readonly string[] => {
      const { sections = this.#own.sections } = (node === name ? undefined : rulebooks.get(node)) ?? {};
      return SECTIONS.filter((section) => sections[section] !== this.#own.sections[section]);
    };
    const others = (host.ownership.state()?.gateways ?? []).filter((node) => differsIn(node).length > 0);
    if (others.length === 0) {
      this.#differsSinceMs = undefined;
      return findings.clear(ALERT);
    }
    this.#differsSinceMs ??= host.clock.monotonicMs();
    if (host.clock.monotonicMs() - this.#differsSinceMs < PATIENCE_MS) return;
    const sections = [...new Set(others.flatMap(differsIn))].join(", ");
    findings.ofSite(ALERT, {
      code: "CONFIG_CONFLICT",
      severity: "error",
      summary: `The settings of node ${name} differ from those of ${others.join(", ")} in ${sections}`,
      cause: "Each node follows its own file, so a device's rules depend on the node that owns it.",
      advice: "Run `tardi config apply` on the node whose file is right.",
    });
  }
}

function checksumOf(text: string): number {
  return crc32(new TextEncoder().encode(text));
}

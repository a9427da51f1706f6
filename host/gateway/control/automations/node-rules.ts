/**
 * Compares this node's rules with those of the site's other nodes. Each node reads its own file, so one of them may
 * lack an interlock or an output rule, and yet own its device. A node that has such an entry lends it through the
 * site's store, and the other follows it like its own. Until then it must not take the entry's decision for a leftover.
 * If the difference lasts, somebody is told.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { isSame, sortedJson } from "../../../core/three-way.ts";
import type { LentRule, NodeRulebook } from "../../../model/alerts/records.ts";
import type { AutomationSettings } from "../../../model/service/automations.ts";
import type { AlertParts } from "../alert-parts.ts";
import { type Held, heldIn } from "./held-entries.ts";

const SECTIONS = ["interlocks", "outputs", "automations", "computed", "variables"] as const;
const ALERT = "rules of nodes";
/** The nodes take a change of the site's settings in turns, and a person may be editing their files. */
const PATIENCE_MS = 5 * 60_000;

export class NodeRules {
  readonly #parts: AlertParts;
  #own: Omit<NodeRulebook, "dropped"> = { sections: {}, holders: [] };
  /** This node's interlocks and output rules, by their names in its rulebook. */
  #entries: ReadonlyMap<number, Held> = new Map();
  #isWriting = false;
  #differsSinceMs: number | undefined;

  constructor(parts: AlertParts) {
    this.#parts = parts;
  }

  configure(settings: AutomationSettings): void {
    this.#entries = new Map(heldIn(settings).map((one) => [checksumOf(`${one.rank} ${one.name}`), one]));
    const digestOf = (entries: readonly object[] = []): number =>
      checksumOf(entries.map(sortedJson).sort().join());
    this.#own = {
      sections: Object.fromEntries(SECTIONS.map((section) => [section, digestOf(settings[section])])),
      holders: [...this.#entries.keys()],
    };
  }

  /** Returns the entries of other nodes that this node has never had. Of several with one name, it takes one. */
  borrowed(): readonly LentRule[] {
    const lent = [...this.#parts.alerting.site.records.all("lent")].sort(([a], [b]) => (a < b ? -1 : 1));
    if (lent.length === 0) return [];
    const own = this.#rulebook();
    const lacked = lent.filter(([, { holder }]) => lacks(own, holder) && this.#othersHave(holder));
    return [...new Map(lacked.map(([, rule]) => [rule.holder, rule])).values()];
  }

  /** Returns whether an author, such as "interlock leak", may be an entry that this node has never had. */
  isOfOtherNode(by: string): boolean {
    const { host, alerting } = this.#parts;
    if (!host.ownership.isShared) return false;
    if (!alerting.site.records.isLoaded) return true;
    const holder = checksumOf(by);
    return lacks(this.#rulebook(), holder) && this.#othersHave(holder);
  }

  tick(): void {
    const { host, alerting } = this.#parts;
    const { records } = alerting.site;
    const name = host.ownership.state()?.gateway;
    if (name === undefined || !records.isLoaded) return;
    if (!this.#isWriting) {
      this.#isWriting = true;
      this.#publish(name)
        .catch(ignoring(OUTAGES, DISK_FAILURES))
        .finally(() => {
          this.#isWriting = false;
        });
    }
    if (host.ownership.isSpokesman) this.#report(name);
    else this.#differsSinceMs = undefined;
  }

  /** While all nodes have the same entries, nothing is lent. */
  async #publish(node: string): Promise<void> {
    const { records } = this.#parts.alerting.site;
    const own = this.#rulebook();
    if (!isSame(own, records.all("rulebooks").get(node))) await records.write("rulebooks", node, own);
    const rulebooks = new Map(records.all("rulebooks"));
    const wanted = new Map<string, LentRule>();
    for (const [holder, entry] of this.#entries)
      if (rulebooks.values().some((other) => lacks(other, holder)))
        wanted.set(`${node} ${entry.rank} ${entry.name}`, { node, holder, entry });
    for (const [key, rule] of wanted)
      if (!isSame(rule, records.all("lent").get(key))) await records.write("lent", key, rule);
    for (const [key, rule] of [...records.all("lent")])
      if (rule.node === node ? !wanted.has(key) : !records.all("rulebooks").has(rule.node))
        await records.write("lent", key, undefined);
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

  /** A node that is down takes the site's settings when it returns, so it counts only while it lends an entry. */
  #report(name: string): void {
    const { host, alerting, findings } = this.#parts;
    const rulebooks = alerting.site.records.all("rulebooks");
    const differsIn = (node: string): readonly string[] => {
      const { sections = this.#own.sections } = (node === name ? undefined : rulebooks.get(node)) ?? {};
      return SECTIONS.filter((section) => sections[section] !== this.#own.sections[section]);
    };
    const nodes = [...(host.ownership.state()?.gateways ?? []), ...this.borrowed().map(({ node }) => node)];
    const others = [...new Set(nodes)].filter((node) => differsIn(node).length > 0);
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
      cause:
        "Each node follows its own file, and takes only missing interlocks and output rules from the others.",
      advice: "Run `tardi config apply` on the node whose file is right.",
    });
  }
}

/** Returns whether a node neither has an entry, nor has removed it. */
function lacks({ holders, dropped }: NodeRulebook, holder: number): boolean {
  return !holders.includes(holder) && !dropped.includes(holder);
}

function checksumOf(text: string): number {
  return crc32(new TextEncoder().encode(text));
}

/** No view goes around the shared ways to load and to act. host/ui/README.md describes them. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { expect, test } from "vitest";

const UI = join(import.meta.dirname, "../../host/ui");
const SENDS = /\bmethod: "(?:POST|PATCH|DELETE)"/;
const ACTS = /\buseAction\(|<(?:Form|PartedForm|TitleForm|Remove|Editor|TableEditor)\b/;

/** These files have a mechanism, or work for a caller that uses one. */
const EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  "calls fetch(), and not ask()": ["store.ts", "dev/exchange.ts"],
  "loads in an effect, and not with useAnswer() or useLoad()": [
    // It shows its rows while they come, and has its own button to calculate again.
    "pages/reports/reports.tsx",
    // It only adds to what the events have brought.
    "controls/command-job.ts",
  ],
  "sends a change without useAction() or a Form": [
    "controls/command-job.ts",
    "notes/note-data.ts",
    "pages/wall/screen-login.tsx",
    "pages/device/raw-messages.tsx",
    "dev/exchange.ts",
    // The newest wish for a value counts, and the control shows what becomes of it.
    "controls/control.tsx",
  ],
  "says that it is loading without Pending": ["components/loading.tsx", "graph/graph.tsx"],
  "has a form that can be cancelled, but lacks data-unsaved": [],
  "starts a page without watchPresses() and unlessSilent()": [],
};

function faultsOf(text: string): string[] {
  const source = ts.createSourceFile("view.tsx", text, ts.ScriptTarget.Latest, true, ts.ScriptKind.TSX);
  const effects: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isCallExpression(node) && /^use(Layout)?Effect$/.test(node.expression.getText()))
      effects.push(node.getText());
    node.forEachChild(visit);
  };
  visit(source);
  const [fetches, loads, sends, waits, drops, starts] = Object.keys(EXCEPTIONS) as string[];
  return [
    /\bfetch\(/.test(text) && fetches,
    effects.some((effect) => /\bask[<(]/.test(effect)) && loads,
    SENDS.test(text) && !ACTS.test(text) && sends,
    /Loading\b.{0,20}…/.test(text) && waits,
    /<form\b/.test(text) && />\s*Cancel\s*</.test(text) && !text.includes("data-unsaved") && drops,
    /^\s*(?:if .*)?render\(/m.test(text) &&
      !(text.includes("watchPresses()") && /unlessSilent\(|store\.start\(/.test(text)) &&
      starts,
  ].flatMap((fault) => fault || []);
}

test("each rule finds a view that breaks it", () => {
  const view = `useEffect(() => void ask("api/x"));
    fetch("api/x", { method: "POST" });
    render(<form><p>Loading …</p><button>Cancel</button></form>);`;
  expect(faultsOf(view)).toEqual(Object.keys(EXCEPTIONS));
});

test("only the listed files do without a shared mechanism", () => {
  const found = globSync("**/*.{ts,tsx}", { cwd: UI }).flatMap((file) =>
    faultsOf(readFileSync(join(UI, file), "utf8")).map((fault) => `${file.replaceAll("\\", "/")} ${fault}`),
  );
  const allowed = Object.entries(EXCEPTIONS).flatMap(([fault, files]) =>
    files.map((file) => `${file} ${fault}`),
  );
  expect(found.toSorted()).toEqual(allowed.toSorted());
});

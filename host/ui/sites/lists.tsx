/** What the fleet server's lists share. */

import type { ComponentChildren } from "preact";
import { TableHead } from "../components/parts.tsx";
import { ROOT } from "../scope.ts";
import { siteName } from "../store.ts";
import { moodOf } from "../triage.ts";

export const REFRESH_MS = 3000;
const MOODS: Readonly<Record<string, string>> = {
  ok: "good",
  done: "good",
  degraded: "warned",
  stopped: "warned",
  silent: "bad",
  failed: "bad",
  reached: "good",
  differs: "warned",
};

export function Pill({ state }: { readonly state: string }) {
  return <span class={`pill ${MOODS[state] ?? moodOf(state)}`}>{state}</span>;
}

export function SiteLink({ site, view = "" }: { readonly site: string; readonly view?: string }) {
  return <a href={`${ROOT}sites/${site}/#/${view}`}>{siteName(site)}</a>;
}

export function Table({
  heads,
  children,
}: {
  readonly heads: readonly string[];
  readonly children: ComponentChildren;
}) {
  return (
    <table class="plain cards">
      <TableHead columns={heads} />
      <tbody>{children}</tbody>
    </table>
  );
}

/** The views of daily work, and a menu with the others. On a phone it lies at the bottom, under the thumb. */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useRoute } from "../route.ts";
import { useStore } from "../store.ts";
import { Icon } from "./icons.tsx";

export interface Destination {
  readonly path: string;
  readonly name: string;
  readonly icon: Parameters<typeof Icon>[0]["name"];
  /** A view with a group is in the menu. */
  readonly group?: "Diagnose" | "Manage";
  readonly isForAdmins?: boolean;
}

export function Navigation({
  views,
  waiting,
}: {
  readonly views: readonly Destination[];
  readonly waiting: number;
}) {
  const { session } = useStore();
  const { path } = useRoute();
  const [isOpen, setOpen] = useState(false);
  const opener = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => setOpen(false), [path]);
  useLayoutEffect(() => {
    if (!isOpen) return;
    const listening = new AbortController();
    const { signal } = listening;
    const onKey = ({ key }: KeyboardEvent): void => {
      if (key !== "Escape") return;
      setOpen(false);
      opener.current?.focus();
    };
    addEventListener("keydown", onKey, { signal });
    addEventListener("click", ({ target }) => opener.current?.contains(target as Node) || setOpen(false), {
      signal,
    });
    addEventListener("focusin", ({ target }) => (target as Element).closest("nav") || setOpen(false), {
      signal,
    });
    return () => listening.abort();
  }, [isOpen]);
  const allowed = views.filter(({ isForAdmins }) => !isForAdmins || session?.role === "admin");
  const groups = [...new Set(allowed.flatMap(({ group }) => group ?? []))];
  const linksOf = (group: Destination["group"]) =>
    allowed
      .filter((view) => view.group === group)
      .map((view) => (
        <a key={view.path} href={`#${view.path}`} aria-current={view.path === path ? "page" : undefined}>
          <Icon name={view.icon} />
          {view.name}
          {view.path === "/alerts" && waiting > 0 && <span class="badge">{waiting}</span>}
        </a>
      ));
  return (
    <nav aria-label="Views">
      {linksOf(undefined)}
      {groups.length > 0 && (
        <button
          ref={opener}
          type="button"
          class="more"
          aria-expanded={isOpen}
          aria-current={allowed.some((view) => view.group && view.path === path) || undefined}
          onClick={() => setOpen(!isOpen)}
        >
          <Icon name="more" />
          More
        </button>
      )}
      {isOpen && (
        <div class="menu">
          {groups.map((group) => (
            <fieldset key={group}>
              <legend>{group}</legend>
              {linksOf(group)}
            </fieldset>
          ))}
        </div>
      )}
    </nav>
  );
}

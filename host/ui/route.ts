/** The address holds the view and its filters (`#/logs?level=error`): Back, reloads and links keep them. */
import { useLayoutEffect, useReducer } from "preact/hooks";

/** An empty value is left out of the address. */
export type Params = Readonly<Record<string, string | number | readonly string[]>>;

const CHANGED = "routechange";

function current(): { readonly path: string; readonly params: URLSearchParams } {
  const [path, ...query] = location.hash.slice(1).split("?");
  return { path: path || "/", params: new URLSearchParams(query.join("?")) };
}

export function withQuery(path: string, changes: Params, params = new URLSearchParams()): string {
  for (const [name, values] of Object.entries(changes)) {
    params.delete(name);
    for (const value of [values].flat()) if (value !== "") params.append(name, String(value));
  }
  return params.size === 0 ? path : `${path}?${params}`;
}

/** Back undoes a change that is pushed, such as a zoom; a typed letter should not be one. */
export function setParams(changes: Params, how: "replaceState" | "pushState" = "replaceState"): void {
  const { path, params } = current();
  history[how]({ scrollPx: scrollY }, "", withQuery(`#${path}`, changes, params));
  dispatchEvent(new Event(CHANGED));
}

export function useRoute(): ReturnType<typeof current> {
  const [, paint] = useReducer((count: number) => count + 1, 0);
  useLayoutEffect(() => {
    const listening = new AbortController();
    for (const type of ["hashchange", CHANGED])
      addEventListener(type, () => paint(undefined), { signal: listening.signal });
    return () => listening.abort();
  }, []);
  return current();
}

/** The browser would scroll back before the view is there, and stop at the end of the one before. */
export function useScrollMemory(path: string): void {
  useLayoutEffect(() => {
    history.scrollRestoration = "manual";
    scrollTo(0, history.state?.scrollPx ?? 0);
    const remember = (): void => history.replaceState({ scrollPx: scrollY }, "");
    addEventListener("click", remember, true);
    return () => {
      removeEventListener("click", remember, true);
      document.querySelector("main")?.focus({ preventScroll: true });
    };
  }, [path]);
}

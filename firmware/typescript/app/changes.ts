/** Following all changes. */

let listeners: (() => void)[] | undefined;
let isDue = false;

/**
 * Adds a listener that runs once after each callback in which a setting or a state has changed, or a metric
 * has got a reading. Use it to draw a display. What these listeners change does not call them again.
 */
export function onAnyChange(listener: () => void): void {
  listeners ??= [];
  listeners.push(listener);
}

export function noteChange(): void {
  const all = listeners;
  if (all === undefined || isDue) return;
  isDue = true;
  queueMicrotask(() => {
    for (const listener of all) listener();
    isDue = false;
  });
}

/** The listeners of a setting or a state are a chain, so that an app without arrays needs no code for them. */
export interface Listeners {
  readonly listener: (value: unknown) => void;
  rest: Listeners | undefined;
}

/** Adds a listener at the end of a chain, and returns the chain. */
export function withListener(all: Listeners | undefined, listener: (value: unknown) => void): Listeners {
  const added = { listener, rest: undefined };
  for (let link = all; link !== undefined && link !== added; link = link.rest) link.rest ??= added;
  return all ?? added;
}

export function notifyAll(all: Listeners, value: unknown): void {
  for (let link: Listeners | undefined = all; link !== undefined; link = link.rest) {
    const { listener } = link;
    listener(value);
  }
}

/** As much of a browser's elements as Preact, uPlot and the dashboard use. They have no layout and no styles. */

type Listener = (event: object) => void;

export class Listeners {
  readonly listeners: { readonly type: string; readonly listener: Listener }[] = [];

  addEventListener = (type: string, listener: Listener, options?: { signal?: AbortSignal }): void => {
    this.listeners.push({ type, listener });
    options?.signal?.addEventListener("abort", () => this.removeEventListener(type, listener));
  };

  removeEventListener = (type: string, listener: Listener): void => {
    const at = this.listeners.findIndex((one) => one.type === type && one.listener === listener);
    if (at >= 0) this.listeners.splice(at, 1);
  };

  dispatchEvent = (event: { readonly type: string }): void => {
    for (const { listener } of this.listeners.filter(({ type }) => type === event.type)) {
      if (!(event instanceof Event)) Object.assign(event, { currentTarget: this });
      listener.call(this, event);
    }
  };
}

export const focus: { element?: Element | undefined } = {};
/** The links that a script has clicked. */
export const clickedLinks: ((link: Element) => void)[] = [];

/** A text node is an element without a name. */
export class Element extends Listeners {
  readonly localName: string;
  readonly childNodes: Element[] = [];
  readonly attributes = new Map<string, string>();
  readonly dataset: Record<string, string> = {};
  readonly style: Record<string, unknown> = {};
  parentNode: Element | null = null;
  data = "";
  clientWidth = 800;
  clientHeight = 300;
  /** Only a file field has it. */
  files: readonly Blob[] | undefined;
  #value: string | undefined;
  #isChecked: boolean | undefined;

  constructor(localName: string, data = "") {
    super();
    this.localName = localName;
    this.data = String(data);
  }

  get nodeType(): number {
    return this.localName === "" ? 3 : 1;
  }

  get firstChild(): Element | null {
    return this.childNodes[0] ?? null;
  }

  get nextSibling(): Element | null {
    const siblings = this.parentNode?.childNodes ?? [];
    return siblings[siblings.indexOf(this) + 1] ?? null;
  }

  get textContent(): string {
    return this.data + this.childNodes.map((child) => child.textContent).join("");
  }

  set textContent(text: string) {
    this.data = text;
  }

  get value(): string {
    const chosen = this.querySelector("option[selected]") ?? this.querySelector("option");
    const first = this.localName === "option" ? this.textContent : (chosen?.value ?? "");
    return this.#value ?? this.getAttribute("defaultValue") ?? first;
  }

  set value(value: unknown) {
    this.#value = String(value);
  }

  get checked(): boolean {
    return this.#isChecked ?? this.attributes.has("defaultChecked");
  }

  set checked(isChecked: boolean) {
    this.#isChecked = isChecked;
  }

  get open(): boolean {
    return this.attributes.has("open");
  }

  get content(): string | undefined {
    return this.getAttribute("content");
  }

  get classList() {
    const names = this.getAttribute("class")?.split(" ") ?? [];
    return {
      contains: (name: string) => names.includes(name),
      add: (name: string) => this.setAttribute("class", [...names, name].join(" ")),
      remove: (name: string) => this.setAttribute("class", names.filter((one) => one !== name).join(" ")),
    };
  }

  insertBefore(child: Element, next?: Element | null): Element {
    child.remove();
    child.parentNode = this;
    this.childNodes.splice(next ? this.childNodes.indexOf(next) : this.childNodes.length, 0, child);
    return child;
  }

  appendChild(child: Element): Element {
    return this.insertBefore(child);
  }

  remove(): void {
    this.parentNode?.childNodes.splice(this.parentNode.childNodes.indexOf(this), 1);
    this.parentNode = null;
  }

  getAttribute(name: string): string | undefined {
    return this.attributes.get(name);
  }

  setAttribute(name: string, value: unknown): void {
    this.attributes.set(name, String(value));
  }

  removeAttribute(name: string): void {
    this.attributes.delete(name);
  }

  contains(other: Element | null | undefined): boolean {
    return other === this || (other?.parentNode ? this.contains(other.parentNode) : false);
  }

  /** Knows names, classes, attributes, `:has()`, descendants and lists. */
  matches(selectors: string): boolean {
    return selectors.split(", ").some((selector) => {
      const steps = selector.match(/(?:\[[^\]]*\]|\S)+/g) ?? [];
      const parts = steps.pop()?.match(/\[[^\]]*\]|:has\(.*\)|\.?[\w-]+/g) ?? [];
      const fits = parts.every((part) => this.#has(part));
      return fits && (steps.length === 0 || Boolean(this.parentNode?.closest(steps.join(" "))));
    });
  }

  closest(selectors: string): Element | undefined {
    return this.matches(selectors) ? this : this.parentNode?.closest(selectors);
  }

  querySelectorAll(selectors: string): Element[] {
    return this.childNodes
      .filter(({ localName }) => localName !== "")
      .flatMap((child) => [
        ...(child.matches(selectors) ? [child] : []),
        ...child.querySelectorAll(selectors),
      ]);
  }

  querySelector(selectors: string): Element | undefined {
    return this.querySelectorAll(selectors)[0];
  }

  getBoundingClientRect() {
    const [width, height] = [this.style.width, this.style.height].map((px) => Number.parseFloat(String(px)));
    return { left: 0, top: 0, width, height };
  }

  focus(): void {
    focus.element = this;
  }

  blur(): void {
    focus.element = undefined;
  }

  click(): void {
    for (const hear of clickedLinks) hear(this);
  }

  reportValidity(): boolean {
    return true;
  }

  /** Vitest prints an element with this. */
  inspect(): string {
    return appearanceOf(this);
  }

  #has(part: string): boolean {
    if (part.startsWith(".")) return this.classList.contains(part.slice(1));
    if (part.startsWith(":")) return this.querySelector(part.slice(5, -1)) !== undefined;
    const [, name, value] = /^\[([\w-]+)(?:="(.*)")?\]$/.exec(part) ?? [];
    if (name === undefined) return this.localName === part;
    return value === undefined ? this.attributes.has(name) : this.getAttribute(name) === value;
  }
}

const MOODS = ["good", "warned", "bad", "primary"];
const STATES = { pressed: "pressed", checked: "on", expanded: "open", busy: "busy", invalid: "invalid" };

/**
 * Says in text what a person sees: `[a button]`, `{a field's value}` and `a link<its address>`. Colours and states
 * stand in front, as in `(bad)` or `(disabled)`.
 */
export function appearanceOf(element: Element): string {
  const { localName, childNodes, attributes } = element;
  if (localName === "") return String(element.data);
  if (localName === "datalist" || attributes.has("hidden")) return "";
  const marks = [
    ...MOODS.filter((mood) => element.classList.contains(mood)),
    ...Object.entries(STATES).flatMap(([name, word]) =>
      attributes.get(`aria-${name}`) === "true" ? word : [],
    ),
    ...(attributes.has("aria-current") ? ["current"] : []),
    ...(attributes.has("disabled") || attributes.get("aria-disabled") === "true" ? ["disabled"] : []),
  ];
  const inner = childNodes.map(appearanceOf).join("");
  const forms: Record<string, () => string> = {
    a: () => `${inner}<${attributes.get("href")}>`,
    button: () => `[${inner.trim()}]`,
    input: () =>
      attributes.get("type") === "checkbox" ? `{${element.checked ? "x" : ""}}` : `{${element.value}}`,
    textarea: () => `{${element.value}}`,
    select: () => `{${childNodes.find(({ value }) => value === element.value)?.textContent ?? ""}}`,
  };
  return ` ${marks.map((mark) => `(${mark})`).join("")}${forms[localName]?.() ?? inner} `;
}

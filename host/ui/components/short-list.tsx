/**
 * A device can have over a hundred values and commands, which would fill dozens of a phone's screens. Its page then
 * shows only the beginning of each list, and one search field finds the rest in all of them.
 */
import { type ComponentChildren, createContext, type JSX } from "preact";
import { useContext, useState } from "preact/hooks";
import type { DeviceSummary } from "../../model/service/devices.ts";

/** A device with at most so many values and commands shows them all. */
const UNCROWDED_MAX = 48;
const SHOWN_MAX = 6;

/** The words that are searched for. It is undefined where lists are shown whole. */
const Search = createContext<readonly string[] | undefined>(undefined);

export function isCrowded({ metrics, commands, states = [], reported = {} }: DeviceSummary): boolean {
  return (
    metrics.length + commands.length + Math.max(states.length, Object.keys(reported).length) > UNCROWDED_MAX
  );
}

/** Shortens the lists inside it if the device is crowded, and puts a search field with this label before them. */
export function Searchable({
  device,
  label,
  children,
}: {
  readonly device: DeviceSummary;
  readonly label: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  const [text, setText] = useState("");
  const words = isCrowded(device) ? (text.toLowerCase().match(/\S+/g) ?? []) : undefined;
  return (
    <Search.Provider value={words}>
      {words && (
        <input
          type="search"
          class="find"
          aria-label={label}
          placeholder={label}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      )}
      {children}
    </Search.Provider>
  );
}

/** Returns the items to show, and what goes after them. `textOf` gives an item's name and label. */
export function useShortList<Item>(
  all: readonly Item[],
  noun: string,
  textOf: (item: Item) => string,
): { readonly shown: readonly Item[]; readonly more?: JSX.Element } {
  const words = useContext(Search);
  const [isOpen, setOpen] = useState(false);
  if (words?.length) {
    const shown = all.filter((item) => words.every((word) => textOf(item).toLowerCase().includes(word)));
    return shown.length > 0 ? { shown } : { shown, more: <p class="rest quiet">No {noun} match.</p> };
  }
  if (words === undefined || all.length <= SHOWN_MAX + 2) return { shown: all };
  const more = (
    <p class="rest">
      <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {isOpen ? `Show fewer ${noun}` : `Show all ${all.length} ${noun}`}
      </button>
    </p>
  );
  return { shown: isOpen ? all : all.slice(0, SHOWN_MAX), more };
}

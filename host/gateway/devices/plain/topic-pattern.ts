/** Topics with names in them, such as `tele/{device}/SENSOR`. */

export type Captured = Readonly<Record<string, string>>;

/** The topic's test, giving what was captured. */
export function topicPattern(topic: string): (topic: string) => Captured | undefined {
  const pattern = topic
    .split("/")
    .map((level) => {
      const name = /^\{([a-z]+)\}$/.exec(level)?.[1];
      // A level that begins with $ says something of the device, as Homie's $state does; none is called so.
      return name === undefined ? escaped(level) : `(?<${name}>[^/$][^/]*)`;
    })
    .join("/");
  const expression = new RegExp(`^${pattern}$`);
  return (given) => {
    const match = expression.exec(given);
    return match === null ? undefined : (match.groups ?? {});
  };
}

export function filterOf(topic: string): string {
  return topic
    .split("/")
    .map((level) => (/^\{.*\}$/.test(level) ? "+" : level))
    .join("/");
}

export function escaped(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}

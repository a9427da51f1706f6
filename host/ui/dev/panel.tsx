/** A panel on the page of `tardi dev --web`. */
import { type ComponentChildren, createContext } from "preact";
import { useContext } from "preact/hooks";

/** The number of the group's board that the panels inside belong to. */
export const BoardNumber = createContext<number | undefined>(undefined);

interface PanelProps {
  readonly name: string;
  /** It follows the name in the heading. */
  readonly detail?: string;
  /** It stands beside the heading. */
  readonly link?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** The boards of a group have the same panels, so each panel's label also names its board. */
export function Panel({ name, detail, link, children }: PanelProps) {
  const number = useContext(BoardNumber);
  const Heading = number === undefined ? "h2" : "h3";
  const heading = (
    <Heading>
      {name} {detail && <small>{detail}</small>}
    </Heading>
  );
  return (
    <section class="panel" aria-label={number === undefined ? name : `${name}, board ${number}`}>
      {link ? (
        <div class="heading">
          {heading}
          {link}
        </div>
      ) : (
        heading
      )}
      {children}
    </section>
  );
}

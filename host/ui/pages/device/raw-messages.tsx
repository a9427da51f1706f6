/** The raw messages of a third-party device, and the topics that nothing matched. They load when opened. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { InspectedMessage, UnmatchedTopic } from "../../../model/service/raw-messages.ts";
import { ONCE, useLoad } from "../../answer.ts";
import { TableHead } from "../../components/parts.tsx";
import { counted, dateTimeText, unitText } from "../../format.ts";
import { ask } from "../../store.ts";

export function RawMessages({ id }: { readonly id: string }) {
  return (
    <Asked<{ messages: readonly InspectedMessage[] }> title="Raw messages" path={`api/devices/${id}/inspect`}>
      {({ messages }) =>
        messages.length === 0 ? (
          <p>No MQTT message has come from this device since the gateway started.</p>
        ) : (
          messages.map((message, at) => <Message key={at} message={message} />)
        )
      }
    </Asked>
  );
}

export function UnmatchedTopics() {
  return (
    <Asked<{ topics: readonly UnmatchedTopic[] }>
      title="MQTT topics that nothing matched"
      path="api/topics/inspect"
    >
      {({ topics }) =>
        topics.length === 0 ? (
          <p>
            The gateway has used every message that it received. It looks at other topics only if the section
            plain is set.
          </p>
        ) : (
          topics.map(({ topic, payload, reason, count, timeMs }) => (
            <div key={topic}>
              <p>
                <strong>{topic}</strong> · {counted(count, "message")}, the last at {dateTimeText(timeMs)}.{" "}
                {reason}
              </p>
              {payload !== "" && <pre>{payload}</pre>}
            </div>
          ))
        )
      }
    </Asked>
  );
}

function Message({
  message: { topic, timeMs, payload, note, fields },
}: {
  readonly message: InspectedMessage;
}) {
  return (
    <div>
      <p>
        <strong>{topic}</strong> · {dateTimeText(timeMs)}. {note}
      </p>
      <pre>{payload}</pre>
      <table>
        <TableHead columns={["Field", "Became", "Value", "Note"]} />
        <tbody>
          {fields.map(({ path, became, name = "", value = "", unit = "", note: why }, at) => (
            <tr key={at}>
              <td>{path || "(payload)"}</td>
              <td>{`${became} ${name}`}</td>
              <td>{`${value} ${unitText(unit)}`}</td>
              <td>{why}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Asked<T>({
  title,
  path,
  children,
}: {
  readonly title: string;
  readonly path: string;
  readonly children: (answer: T) => ComponentChildren;
}) {
  const [isOpen, setOpen] = useState(false);
  // This only reads, although it takes a POST.
  const read = async (signal: AbortSignal) =>
    isOpen ? ask<T>(path, { method: "POST", body: {}, signal }) : undefined;
  const { answer, failure, isCurrent } = useLoad(`${path} ${isOpen}`, read, { againMs: ONCE });
  return (
    <details class="raw" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {isCurrent && answer !== undefined && children(answer)}
      {failure && <p role="alert">{failure}</p>}
    </details>
  );
}

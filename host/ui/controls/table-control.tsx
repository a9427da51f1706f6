/** The control of a setting that is a list or a record. It follows a change until the app has taken or refused it. */
import { useEffect, useState } from "preact/hooks";
import type { Form, Table } from "../../../protocols/app-data.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import type { ShadowView } from "../../model/service/shadows.ts";
import { messageOf } from "../action.ts";
import { useRefusal } from "../refusal.ts";
import { ask } from "../store.ts";
import { TableEditor } from "./table-editor.tsx";

interface TableControlProps {
  readonly device: DeviceSummary;
  readonly shadow: ShadowView;
  readonly form: Form;
  readonly label: string;
}

/** A change that the gateway has stored. `end` tells the editor whether it may drop its draft. */
interface Sent {
  readonly version: number;
  readonly end: (isTaken: boolean) => void;
}

export function TableControl({ device, shadow, form, label }: TableControlProps) {
  const { name } = form;
  const [sent, setSent] = useState<Sent>();
  const [error, setError] = useState<unknown>();
  const isPending = name in shadow.delta;
  const reason = shadow.refused?.[name]?.reason;
  const isCurrent = sent !== undefined && shadow.version >= sent.version;
  useEffect(() => {
    if (isCurrent && (!isPending || device.state !== "online")) sent.end(reason === undefined);
  }, [sent, isCurrent, isPending, device.state]);
  const save = async (table: Table): Promise<boolean> => {
    setError(undefined);
    try {
      const body = { desired: { [name]: table } };
      const { version } = await ask<ShadowView>(`api/devices/${device.id}/shadow`, { method: "PATCH", body });
      return await new Promise((end) => setSent({ version, end }));
    } catch (failure) {
      setError(failure);
      return false;
    }
  };
  const refusal = error === undefined ? reason : messageOf(error).replace(/^The shadow of .*? changed: /, "");
  const pending = device.state === "online" ? "Pending" : "Pending: the device gets it when it is back";
  const [mood, status] =
    refusal !== undefined
      ? ["bad", `Refused: ${refusal}`]
      : isPending
        ? ["warned", pending]
        : ["good", isCurrent ? "Confirmed" : ""];
  const { desired, reported } = shadow.tables?.[name] ?? {};
  return (
    <div class="control of-table">
      <TableEditor
        form={form}
        label={label}
        table={(isPending && desired) || reported}
        isDisabled={useRefusal() !== undefined}
        save={save}
      />
      <small role="status" class={`said ${mood}`}>
        {status}
      </small>
    </div>
  );
}

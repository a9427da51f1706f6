/** A device by the name that people know. */
import { store } from "../store.ts";

export function nameOfDevice(id: string): string {
  return store.model.devices.get(id)?.label ?? id;
}

export function DeviceLink({ id }: { readonly id: string }) {
  return <a href={`#/device/${id}`}>{nameOfDevice(id)}</a>;
}

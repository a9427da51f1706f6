/** `tardi cluster invite`: prints the command by which another node joins this gateway's site. */
import { type BoxOptions, createInvitation } from "../../server/site/inviting.ts";
import { note, print, printJson } from "../../terminal/output.ts";

export async function inviteCommand(options: BoxOptions & { readonly json?: boolean }): Promise<void> {
  const invitation = await createInvitation(options);
  const command = `tardi cluster join ${invitation}`;
  if (options.json) return printJson({ invitation, command });
  note("Run this on the new node within a day. Its folder can be empty, or contain only tardigrade.yaml:\n");
  print(command);
}

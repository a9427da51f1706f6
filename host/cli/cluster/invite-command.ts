/** `tardi cluster invite`: prints the command by which another node joins this gateway's site. */
import { createInvitation, type NodeOptions } from "../../server/site/inviting.ts";
import { shellWord } from "../../terminal/next-step.ts";
import { note, print, printJson } from "../../terminal/output.ts";

export async function inviteCommand(options: NodeOptions & { readonly json?: boolean }): Promise<void> {
  const invitation = await createInvitation(options);
  // The command is for another machine, which may start tardi in another way than this one.
  const command = `tardi cluster join ${shellWord(invitation)}`;
  if (options.json) return printJson({ invitation, command });
  note("Run this on the new node within a day. Its folder can be empty, or contain only tardigrade.yaml:\n");
  print(command);
}

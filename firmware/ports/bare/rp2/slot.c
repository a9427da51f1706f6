/** The base with the app in slot A. */
#include "../common/base.h"
#include "../common/port.h"
#include "board.h"

extern uint8_t app_ram_start[], app_ram_end[], slot_a[];

#if NOTES_HANGS
#define HANG_MAGIC 0x48414e47u
#define RESET_WATCHDOG 2u
/** The processor pushes r0 to r3, r12, lr, pc and the status. */
enum { FRAME_LR = 5, FRAME_PC, FRAME_WORDS = 8 };

static struct {
  uint32_t magic;
  struct callers callers;
} hang __attribute__((section(".noinit")));

void board_note_hang(const uintptr_t* frame) {
  hang.magic = HANG_MAGIC;
  hang.callers.length = 0;
  base_add_caller(&hang.callers, frame[FRAME_PC]);
  base_add_caller(&hang.callers, frame[FRAME_LR]);
  base_add_callers(&hang.callers, frame + FRAME_WORDS);
}

static void take_hang(void) {
  bool is_whole = hang.magic == HANG_MAGIC && hang.callers.length <= sizeof hang.callers.bytes;
  if (is_whole && port_reset_reason() == RESET_WATCHDOG) base_callers = hang.callers;
  hang.magic = 0;
}
#else
#define take_hang() ((void)0)
#endif

_Noreturn void board_main(void) {
  take_hang();
  const struct app_image* image = (const struct app_image*)(const void*)slot_a;
  const char* problem = app_image_problem(image, SLOT_BYTES, ABI_ENTRIES, app_ram_start, app_ram_end);
  if (problem != 0) {
    port_console("no app: ");
    port_console(problem);
    port_console("\r\n");
  }
  base_run(problem == 0 ? image : 0);
}

/**
 * A base is a firmware without an app and a key, so that one build serves everybody. `tardi flash` appends both to it,
 * in the same partition. They then take the place of what other firmwares have linked in, and a firmware update
 * replaces all three together. boards/toolchain/component/first-app.ts writes them:
 *
 *   │ base │ padding │ struct first_app │ relocatable image │
 */
#include "crc32.h"
#include "records.h"
#include "table.generated.h"

#define FIRST_APP_MAGIC 0x46445254u /* "TRDF" */

const struct first_app* component_first_app;
static const uint8_t* first_code;

/** A longer firmware may have left its app behind, but only after this one's. */
const char* component_first_app_open(void) {
  const tardi_firmware_t* firmware = component_port.firmware;
  if (!component_port.map_firmware) return "A base needs the port's map_firmware.";
  for (uint32_t at = 0; at < firmware->bytes; at += PORT_FLASH_SECTOR) {
    uint32_t words[3];
    if (firmware->read(firmware->running, at, (uint8_t*)words, sizeof words) != 0 || words[0] != FIRST_APP_MAGIC ||
        words[2] > firmware->bytes - at - sizeof(struct first_app))
      continue;
    const void* code;
    const struct first_app* found = component_port.map_firmware(at, sizeof *found + words[2], &code);
    uint32_t checked_bytes = sizeof *found - sizeof found->magic - sizeof found->crc + words[2];
    if (!found || crc32_update(0, &found->image_bytes, checked_bytes) != found->crc) break;
    component_first_app = found;
    first_code = code;
    return 0;
  }
  return "This base has no app, or a damaged one. Give it one with `tardi flash`.";
}

const char* component_first_app_load(void) {
  const struct first_app* first = component_first_app;
  uint32_t refusal = component_image_refusal(first + 1);
  if (refusal == ERROR_UPDATE_SIZE)
    return "The app needs more RAM than Wi-Fi and TLS leave. Lower heapBytes in app.json, or use smaller arrays.";
  if (refusal != 0) return "The app needs another base.";
  component_app = component_image_load(first + 1, (uintptr_t)first_code + sizeof *first);
  return 0;
}

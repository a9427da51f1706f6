/** The C program's commands. firmware/system/commands.ts draws a declared parameter and a call. */
#include <math.h>
#include <string.h>

#include "program.h"

struct parameter {
  double low, high;
  uint32_t command, name_bytes;
  char name[NAME_BYTES_MAX];
};
struct argument {
  double value;
  uint32_t type, name_bytes;
  char name[NAME_BYTES_MAX];
};
_Static_assert(sizeof(struct parameter) == PARAMETER_BYTES, "as the system reads it");

static const tardi_command_t* commands[COMMANDS_MAX];
static uint8_t count, parameter_count, first_index;

static uint32_t parameters_of(const tardi_command_t* command) {
  uint32_t named = 0;
  while (named < TARDI_PARAMETERS_MAX && command->parameters[named].name) named += 1;
  return named;
}

static int32_t declare(void) {
  for (uint32_t index = 0; index < count; index += 1) {
    int32_t status = system_program_command(component_show_text(TEXT_AT, commands[index]->name));
    if (status < 0) return status;
    if (index == 0) first_index = (uint8_t)status;
    component_declared[PROGRAM_COMMANDS] += 1;
    for (uint32_t which = 0; which < parameters_of(commands[index]); which += 1)
      if (system_program_argument(PARAMETERS_AT + index * TARDI_PARAMETERS_MAX + which) != 0) return TARDI_NO_ROOM;
  }
  return 0;
}

static bool read_parameter(uint32_t place, uint8_t* to) {
  uint32_t index = place / TARDI_PARAMETERS_MAX, which = place % TARDI_PARAMETERS_MAX;
  if (index >= count || which >= parameters_of(commands[index])) return false;
  const tardi_parameter_t* own = &commands[index]->parameters[which];
  struct parameter declared = {own->min, own->max, first_index + index, strlen(own->name), {0}};
  memcpy(declared.name, own->name, declared.name_bytes);
  memcpy(to, &declared, sizeof declared);
  return true;
}

static int32_t run(uint32_t index, const uint8_t* call) {
  const tardi_command_t* command = commands[index];
  double values[TARDI_PARAMETERS_MAX] = {0}, result = NAN;
  uint32_t given;
  memcpy(&given, call + 4, sizeof given);
  if (given > 0 && parameters_of(command) == 0) return TARDI_ARGUMENT;
  for (uint32_t which = 0; which < parameters_of(command); which += 1) {
    const char* name = command->parameters[which].name;
    values[which] = command->parameters[which].fallback;
    for (uint32_t at = 0; at < given; at += 1) {
      struct argument argument;
      memcpy(&argument, call + 8 + at * sizeof argument, sizeof argument);
      if (argument.name_bytes == strlen(name) && memcmp(argument.name, name, argument.name_bytes) == 0)
        values[which] = argument.value;
    }
    /* The system has checked what the caller gave, so this is a required parameter that is missing. */
    if (!(values[which] >= command->parameters[which].min && values[which] <= command->parameters[which].max))
      return TARDI_ARGUMENT;
  }
  if (command->run(values, &result) != 0) return -ERROR_COMMAND_FAILED;
  if (!isnan(result)) system_command_result(VALUE_NUMBER, result);
  return 0;
}

int tardi_add_command(const tardi_command_t* command) {
  static const struct component_commands functions = {declare, read_parameter, run};
  int status = component_check_entry(command->name, 0, count, COMMANDS_MAX);
  if (status != 0) return status;
  if (!command->run) return component_refuse_entry(command->name, "has no function to run.");
  if (strcmp(command->name, "restart-app") == 0) return component_refuse_entry(command->name, "is a command of Tardigrade.");
  for (uint32_t index = 0; index < count; index += 1)
    if (strcmp(commands[index]->name, command->name) == 0) return component_refuse_entry(command->name, "is added twice.");
  for (uint32_t which = 0; which < parameters_of(command); which += 1) {
    const tardi_parameter_t* parameter = &command->parameters[which];
    status = component_check_entry(parameter->name, 0, parameter_count++, DECLARED_ARGS_MAX);
    if (status != 0) return status;
    if (!(parameter->min < parameter->max)) return component_refuse_entry(parameter->name, "needs a min that is below its max.");
  }
  component_commands = &functions;
  commands[count++] = command;
  return 0;
}

/** What is rewritten in a template of Python's Jinja2, so that MiniJinja understands it. */
import { expect, test } from "vitest";
import { toMiniJinja } from "../../../host/io/template-syntax.ts";

test.each([
  ["a.0 {{ a.0.b.12 + 1.5 }} a.1", "a.0 {{ a[0].b[12] + 1.5 }} a.1"],
  ["{% if a.0 %} a.0 {{ {'k': a.1} }} a.2", "{% if a[0] %} a.0 {{ {'k': a[1]} }} a.2"],
  ["{{ 1 + a.b.get('k', 2) }}", "{{ 1 + (a.b['k']|default( 2)) }}"],
  ["{{ f(x, a[1].get(k,2)) }}", "{{ f(x, (a[1][k]|default(2))) }}"],
  ["{{ x or (a).get(k,b.get(j,2)) }}", "{{ x or ((a)[k]|default((b[j]|default(2)))) }}"],
  ["{{a.get(k,2)}}", "{{(a[k]|default(2))}}"],
])("%s becomes %s", (template, expected) => {
  expect(toMiniJinja(template)).toBe(expected);
});

test.each([
  "{{ a.get('k') }} {{ f(a, b) }}",
  "{{ 'a.0 }} \\' a.get(b, c)' }}",
  "{# {{ a.0 }} #}{% raw %}{{ a.0 }}{% endraw %}",
  "{{ a",
])("%s stays as it is", (template) => {
  expect(toMiniJinja(template)).toBe(template);
});

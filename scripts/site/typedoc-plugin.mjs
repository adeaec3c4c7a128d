/** @import { Application, Reflection } from 'typedoc' */
import { Comment, Converter, ReflectionKind } from 'typedoc';

/** @param {Application} app */
export function load({ converter }) {
  converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const hidden of Object.values(project.reflections).filter(isHidden))
      project.removeReflection(hidden);
    for (const property of project.getReflectionsByKind(ReflectionKind.Property)) describeShortName(property);
  });
}

/**
 * Deprecated names keep working, but new programs should not find them. The only namespace is the
 * inner `argumentChecks`, and TypeDoc ignores tags at `export * as`.
 * @param {Reflection} reflection
 * @returns {boolean}
 */
const isHidden = (reflection) => reflection.isDeprecated() || reflection.kindOf(ReflectionKind.Namespace);

/**
 * The type `Durations` derives names such as `backoff`, which can't have comments in the source.
 * @param {Reflection} property
 */
function describeShortName(property) {
  const target = property.parent?.getChildByName(`${property.name}Milliseconds`);
  if (target === undefined) return;
  property.comment ??= new Comment([
    { kind: 'inline-tag', tag: '@link', text: target.name, target },
    { kind: 'text', text: ' with a unit, such as "30s".' },
  ]);
}

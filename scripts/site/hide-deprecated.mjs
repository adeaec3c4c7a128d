import { Converter, ReflectionKind } from 'typedoc';

/**
 * A plugin of TypeDoc. Deprecated names keep working, but new programs should not find them.
 * It also hides the inner namespace `argumentChecks`, since TypeDoc ignores tags at `export * as`.
 * @param {import('typedoc').Application} app
 */
export function load({ converter }) {
  converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    const hidden = Object.values(project.reflections).filter(
      (one) => one.isDeprecated() || one.kindOf(ReflectionKind.Namespace),
    );
    for (const reflection of hidden) project.removeReflection(reflection);
  });
}

/**
 * Lists what packages export, one fact a line. An addition to the API only adds lines, so a line
 * that disappears marks a change that can break a program.
 *
 * It reads the built declarations with the oldest TypeScript that we support, because the
 * compiler that builds them has no stable API.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript-oldest';

const PACKAGES = ['client', 'protocol', 'testing', 'opentelemetry', 'postgres', 'cli'] as const;
/** In an `index.ts`, the exports below this comment are not public. */
const INTERNAL = /^\/\/ For (sister|the other) packages/m;
const STRUCTURE = ts.TypeFlags.Object | ts.TypeFlags.Intersection;
const ABSENT = ts.TypeFlags.Undefined | ts.TypeFlags.Void;

/** Members that connect the parts of the client, or a simulation. */
const WIRING =
  /^(Cluster\.(view|identity|link|pick|learn|refresh|lockedOut|retrying|sleep|onClose)|\w*\.(transport|clock))$/;

/** What a build offers. */
export interface Offer {
  /** The lines to record. */
  readonly lines: readonly string[];
  /** Further true lines. They keep a recorded line true after its type got an exported name. */
  readonly implied: readonly string[];
}

/**
 * The exports of the public packages in the built checkout `root`, with members and types.
 * `unexported` has the types that the client's methods return, and that the client does not export.
 */
export function exportedTypes(root: string): Offer & { readonly unexported: readonly string[] } {
  const entries = new Map<string, { name: string; text: string }>();
  for (const name of PACKAGES) {
    const index = join(root, 'packages', name, 'src/index.ts');
    if (!existsSync(index)) continue;
    const text = readFileSync(index, 'utf8').split(INTERNAL)[0] ?? '';
    entries.set(join(root, 'packages', name, 'dist/public.d.ts'), { name, text });
  }
  const options: ts.CompilerOptions = {
    strict: true,
    target: ts.ScriptTarget.ES2023,
    module: ts.ModuleKind.NodeNext,
    lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts'],
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  };
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => entries.get(path)?.text ?? ts.sys.readFile(path);
  const program = ts.createProgram([...entries.keys()], options, host);
  const walk = new TypeWalk(program.getTypeChecker());
  for (const [path, { name }] of entries) walk.module(name, program.getSourceFile(path) as ts.SourceFile);
  return { lines: [...walk.lines], implied: [...walk.implied], unexported: [...walk.unexported] };
}

class TypeWalk {
  readonly lines = new Set<string>();
  readonly implied = new Set<string>();
  readonly unexported = new Set<string>();
  #out = this.lines;
  readonly #checker: ts.TypeChecker;
  /** The types that are being described, outermost first. It ends recursion. */
  readonly #open: ts.Type[] = [];
  /** Exported object types have their own lines, so other lines only name them. */
  readonly #named = new Map<ts.Symbol, string[]>();

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker;
  }

  module(name: string, file: ts.SourceFile): void {
    const checker = this.#checker;
    const exported = checker
      .getExportsOfModule(checker.getSymbolAtLocation(file) as ts.Symbol)
      .map((one) => ({
        name: one.name,
        isTypeOnly: one.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration) === true,
        symbol: one.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(one) : one,
      }));
    for (const { name, symbol } of exported) {
      const type = checker.getDeclaredTypeOfSymbol(symbol);
      if (!(symbol.flags & ts.SymbolFlags.Type && type.flags & STRUCTURE)) continue;
      const target = symbolOf(type) ?? symbol;
      this.#named.set(target, [...(this.#named.get(target) ?? []), name]);
    }
    for (const { name: own, symbol, isTypeOnly } of exported) {
      if (symbol.flags & ts.SymbolFlags.Type) {
        this.#out.add(`${name} type ${own}`);
        const type = checker.getDeclaredTypeOfSymbol(symbol);
        // A named function type is that of a callback, which a program passes.
        this.#type(`${name} type ${own}`, type, type.getCallSignatures().length > 0, true);
      }
      if (symbol.flags & ts.SymbolFlags.Value && !isTypeOnly) {
        this.#type(`${name} value ${own}`, checker.getTypeOfSymbol(symbol), false, true);
      }
    }
  }

  /** `given` is true for what a program passes, and false for what it gets. */
  #type(path: string, type: ts.Type, given: boolean, expand = false): void {
    const checker = this.#checker;
    const symbol = symbolOf(type);
    const isClass = ((symbol?.flags ?? 0) & ts.SymbolFlags.Class) !== 0;
    const isPlain = type.flags & STRUCTURE && !isClass && type.getCallSignatures().length === 0;
    if (given && isPlain && !isForeign(type)) {
      // The only line that a new required field changes.
      const required = type.getProperties().filter((one) => !(one.flags & ts.SymbolFlags.Optional));
      this.#out.add(`${path} requires {${required.map((one) => one.name).sort()}}`);
    }
    const isCluster = symbol?.name === 'ClusterConnection';
    const names = expand ? undefined : isCluster ? ['Cluster'] : this.#named.get(symbol as ts.Symbol);
    if (names !== undefined) {
      for (const name of names) this.#out.add(`${path}: ${name}`);
      const out = this.#out;
      this.#out = this.implied;
      if (!isClass) this.#type(path, type, given, true);
      this.#out = out;
    } else if (type.isUnion() && !(type.flags & ts.TypeFlags.Boolean)) {
      for (const one of type.types) if (!(one.flags & ABSENT)) this.#type(path, one, given);
    } else if (type.flags & ts.TypeFlags.BooleanLike) this.#out.add(`${path}: boolean`);
    else if (!(type.flags & STRUCTURE)) {
      this.#out.add(`${path}: ${checker.typeToString(type)}`);
      // A program that names no type argument gets the default.
      const usual = type.getDefault();
      for (const name of (usual && this.#named.get(symbolOf(usual) as ts.Symbol)) ?? [])
        this.implied.add(`${path}: ${name}`);
    } else if (!this.#open.includes(type)) {
      this.#open.push(type);
      this.#object(path, type, given);
      this.#open.pop();
    }
  }

  #object(path: string, type: ts.Type, given: boolean): void {
    const checker = this.#checker;
    if (isForeign(type) || checker.isTupleType(type)) {
      const name =
        checker.isArrayLikeType(type) && !/Array$|Buffer/.test(nameOf(type)) ? 'Array' : nameOf(type);
      const [first] = checker.getTypeArguments(type as ts.TypeReference);
      if (first === undefined) this.#out.add(`${path}: ${name}`);
      else this.#type(`${path}<${name.replace('Readonly', '')}>`, first, given);
      return;
    }
    for (const call of type.getCallSignatures()) this.#signature(path, call, given);
    for (const call of type.getConstructSignatures()) this.#signature(`${path}.new`, call, given);
    for (const index of checker.getIndexInfosOfType(type)) this.#type(`${path}[]`, index.type, given);
    for (const base of type.isClassOrInterface() ? checker.getBaseTypes(type) : []) {
      if (isForeign(base)) this.#type(`${path} extends`, base, given);
      for (const name of this.#named.get(symbolOf(base) as ts.Symbol) ?? [])
        this.implied.add(`${path}: ${name}`);
    }
    // What a program gets as `A & B` is still an `A`.
    for (const part of !given && type.isIntersection() ? type.types : []) {
      for (const name of this.#named.get(symbolOf(part) as ts.Symbol) ?? [])
        this.implied.add(`${path}: ${name}`);
    }
    for (const member of type.getProperties()) {
      const declaration = member.declarations?.[0];
      if (member.name === 'prototype' || member.name.startsWith('#') || member.name.startsWith('__#'))
        continue;
      if (declaration !== undefined && (isLibrary(declaration) || isHidden(declaration))) continue;
      if (WIRING.test(`${/\w*$/.exec(path)}.${member.name}`)) continue;
      const name = member.name.replace(/^__(@\w+)@\d+$/, '$1');
      this.#type(`${path}.${name}`, checker.getTypeOfSymbol(member), given);
    }
  }

  #signature(path: string, call: ts.Signature, given: boolean): void {
    call.parameters.forEach((parameter, index) => {
      this.#type(`${path}(${index})`, this.#checker.getTypeOfSymbol(parameter), !given);
    });
    const needed = call.parameters.filter(
      ({ valueDeclaration }) =>
        !this.#checker.isOptionalParameter(valueDeclaration as ts.ParameterDeclaration),
    );
    // One line for each count that works: a parameter may become optional, but not required.
    for (let count = needed.length; count <= call.parameters.length; count++) {
      this.#out.add(`${path}() takes ${count}`);
    }
    if (!(call.getReturnType().flags & ABSENT)) this.#type(`${path}()`, call.getReturnType(), given);
    if (!given && path.startsWith('client ')) this.#result(call.getReturnType());
  }

  /** The client is the first module, so {@link #named} has only its exports at this point. */
  #result(type: ts.Type): void {
    const symbol = symbolOf(type);
    if (type.isUnionOrIntersection()) for (const part of type.types) this.#result(part);
    else if (isForeign(type)) {
      for (const item of this.#checker.getTypeArguments(type as ts.TypeReference)) this.#result(item);
    } else if (symbol !== undefined && !this.#named.has(symbol) && !symbol.name.startsWith('Legacy')) {
      this.unexported.add(symbol.name);
    }
  }
}

const symbolOf = (type: ts.Type): ts.Symbol | undefined => {
  const symbol = type.getSymbol();
  const hasName = symbol !== undefined && symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface);
  if (hasName && !isForeign(type)) return symbol;
  return type.aliasSymbol?.declarations?.some(isLibrary) ? undefined : type.aliasSymbol;
};

const nameOf = (type: ts.Type): string => type.getSymbol()?.name ?? 'Array';

const isLibrary = (node: ts.Node): boolean => node.getSourceFile().fileName.includes('/node_modules/');

const isHidden = (declaration: ts.Declaration): boolean =>
  (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0;

/** A class or interface of JavaScript, of Node or of a dependency. */
function isForeign(type: ts.Type): boolean {
  const symbol = type.getSymbol();
  if (symbol === undefined || !(symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)))
    return false;
  return symbol.declarations?.some(isLibrary) ?? false;
}

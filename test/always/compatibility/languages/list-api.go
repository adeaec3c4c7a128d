// Prints the public API of a compiled package, one fact per line. It takes the package's path and
// the file with its export data.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"strings"
)

func main() {
	open := func(string) (io.ReadCloser, error) { return os.Open(os.Args[2]) }
	listed, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	for _, name := range listed.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		switch object := listed.Scope().Lookup(name).(type) {
		case *types.Const:
			fmt.Printf("%s: %s = %s\n", name, describe(object.Type()), object.Val())
		case *types.TypeName:
			printType(name, object.Type())
		default:
			fmt.Printf("%s: %s\n", name, describe(object.Type()))
		}
	}
}

func printType(name string, named types.Type) {
	if structure, ok := named.Underlying().(*types.Struct); ok {
		fmt.Printf("%s is a struct\n", name)
		for field := range structure.Fields() {
			if field.Exported() {
				fmt.Printf("%s.%s: %s\n", name, field.Name(), describe(field.Type()))
			}
		}
	} else {
		fmt.Printf("%s is %s\n", name, describe(named.Underlying()))
	}
	for receiver, owner := range map[string]types.Type{name: named, "*" + name: types.NewPointer(named)} {
		for method := range types.NewMethodSet(owner).Methods() {
			if method.Obj().Exported() {
				fmt.Printf("(%s).%s: %s\n", receiver, method.Obj().Name(), describe(method.Type()))
			}
		}
	}
}

// describe leaves out the names of parameters, since no caller depends on them.
func describe(described types.Type) string {
	signature, ok := described.(*types.Signature)
	if !ok {
		return types.TypeString(described, (*types.Package).Name)
	}
	parameters := describeAll(signature.Params())
	if last := len(parameters) - 1; signature.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	return fmt.Sprintf("func(%s) (%s)", strings.Join(parameters, ", "), strings.Join(describeAll(signature.Results()), ", "))
}

func describeAll(tuple *types.Tuple) (texts []string) {
	for variable := range tuple.Variables() {
		texts = append(texts, describe(variable.Type()))
	}
	return texts
}

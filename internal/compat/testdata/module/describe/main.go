// Command describe prints as JSON what world.Read makes of each file. Zero values are left out, so new fields do not show.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"reflect"

	"github.com/seedbed-sim/seedbed/guest/world"
)

func main() {
	for _, file := range os.Args[1:] {
		w, err := world.Read(file)
		if err == nil {
			err = json.NewEncoder(os.Stdout).Encode(describe(reflect.ValueOf(*w)))
		}
		if err != nil {
			log.Fatal(err)
		}
	}
}

func describe(v reflect.Value) any {
	if pattern, ok := v.Interface().(world.Pattern); ok {
		return pattern.String()
	}
	parts := map[string]any{}
	switch v.Kind() {
	case reflect.Pointer:
		return describe(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() && !v.Field(i).IsZero() {
				parts[field.Name] = describe(v.Field(i))
			}
		}
	case reflect.Map:
		for _, key := range v.MapKeys() {
			parts[fmt.Sprint(key)] = describe(v.MapIndex(key))
		}
	case reflect.Slice:
		list := make([]any, v.Len())
		for i := range list {
			list[i] = describe(v.Index(i))
		}
		return list
	default:
		return fmt.Sprint(v)
	}
	return parts
}

// Command client performs the operations of the model keys on the service.
package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/seedbed-sim/seedbed/sdk"
)

func main() {
	sdk.Serve(func(ctx context.Context, op sdk.Op) (sdk.Result, error) {
		query := url.Values{"key": {op.Key}, "value": {op.Value}}
		target := url.URL{Scheme: "http", Host: op.Node + ":8080", Path: op.Kind, RawQuery: query.Encode()}
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), nil)
		if err != nil {
			return sdk.Result{}, err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return sdk.Result{}, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusOK {
			return sdk.Result{}, fmt.Errorf("%s: %s", response.Status, body)
		}
		return sdk.Result{Value: string(body)}, err
	})
}

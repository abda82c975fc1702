package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"time"

	"github.com/cschleiden/go-workflows/workflow"
)

// Pay is the handler of a payment.
func Pay(ctx workflow.Context, payment string) (string, error) {
	var bank *Bank // only names its methods; the worker has the bank itself
	risk, err := workflow.ExecuteActivity[string](ctx, untilItWorks, bank.Check, payment).Get(ctx)
	if err != nil {
		return "", err
	}
	outcome := "refused"
	if risk == "none" {
		if _, err := workflow.ExecuteActivity[any](ctx, untilItWorks, bank.Charge, payment).Get(ctx); err != nil {
			return "", err
		}
		outcome = "paid"
	}
	_, err = workflow.ExecuteActivity[any](ctx, untilItWorks, bank.Notify, payment).Get(ctx)
	return outcome, err
}

var untilItWorks = workflow.ActivityOptions{RetryOptions: workflow.RetryOptions{
	MaxAttempts: math.MaxInt, FirstRetryInterval: 500 * time.Millisecond, BackoffCoefficient: 1,
}}

// Bank has the activities. Each can happen more than once: a crash may come between what it does and the record of it.
type Bank struct {
	URL     string
	Keyless bool
}

// Check returns "none" if there is no risk of fraud.
func (b *Bank) Check(ctx context.Context, payment string) (string, error) {
	return b.ask(ctx, "GET", "/risks/"+payment, "")
}

// Charge takes the money. The key has the bank do that once.
func (b *Bank) Charge(ctx context.Context, payment string) error {
	key := payment
	if b.Keyless {
		key = ""
	}
	_, err := b.ask(ctx, "POST", "/charges/"+payment, key)
	return err
}

// Notify tells the customer that the payment was made or refused.
func (b *Bank) Notify(ctx context.Context, payment string) error {
	_, err := b.ask(ctx, "POST", "/notices/"+payment, payment)
	return err
}

func (b *Bank) ask(ctx context.Context, method, path, key string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, b.URL+path, nil)
	if err != nil {
		return "", err
	}
	if key != "" {
		request.Header.Set("Idempotency-Key", key)
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, answer.Status, text)
	}
	return string(text), err
}

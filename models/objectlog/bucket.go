package objectlog

import (
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

func (w *writer) refreshManifest() {
	r := w.getObject(ManifestKey)
	w.observeManifest(ParseManifest(r.Body), r.ETag)
}

func (w *writer) observeManifest(m Manifest, etag string) {
	if etag != w.etag {
		w.manifest, w.etag, w.seenAt = m, etag, w.p.Elapsed()
	}
}

// updateManifest writes the manifest within the writer's own epoch, which renews its lease.
func (w *writer) updateManifest(first int) bool {
	return w.manifest.Epoch == w.epoch && w.swapManifest(Manifest{Epoch: w.epoch, First: first})
}

// swapManifest replaces the manifest that the writer last saw.
func (w *writer) swapManifest(m Manifest) bool {
	m.Nonce = w.p.Rand().Uint64()
	put := objectstore.Request{Op: objectstore.PutObject, Key: ManifestKey, Body: m.encode()}
	if put.IfMatch = w.etag; w.etag == "" {
		put.IfNoneMatch = "*"
	}
	if r := w.retryRequest(put); r.OK() {
		w.observeManifest(m, r.ETag)
	} else {
		w.refreshManifest()
	}
	return w.manifest == m
}

// deleteBefore finds garbage by listing, since crashed and deposed writers leave some behind.
func (w *writer) deleteBefore(prefix string, number int) {
	for after := ""; ; {
		page := w.retryRequest(objectstore.Request{Op: objectstore.ListObjects, Key: prefix, After: after})
		var garbage []objectstore.Object
		for _, o := range page.Objects {
			if o.Key < Key(prefix, number) {
				garbage = append(garbage, objectstore.Object{Key: o.Key})
			}
		}
		if len(garbage) > 0 {
			w.retryRequest(objectstore.Request{Op: objectstore.DeleteObjects, Objects: garbage})
		}
		if after = page.Next; after == "" {
			return
		}
	}
}

func (w *writer) getObject(key string) *objectstore.Response {
	return w.retryRequest(objectstore.Request{Op: objectstore.GetObject, Key: key})
}

// retryRequest repeats a request until the store gives a definite response.
func (w *writer) retryRequest(r objectstore.Request) *objectstore.Response {
	for backoff := w.Timeout / 16; ; backoff = min(2*backoff, w.Timeout) {
		if response := w.sendRequest(r); !isRetriable(response) {
			return response
		}
		w.p.Sleep(backoff)
	}
}

func isRetriable(r *objectstore.Response) bool {
	return r.Status == 0 || r.Status == 409 || r.Status >= 500
}

// sendRequest makes one attempt. Its ID is random, since responses to an earlier incarnation may still arrive.
func (w *writer) sendRequest(r objectstore.Request) *objectstore.Response {
	r.ID, r.Bucket = w.p.Rand().Uint64(), Bucket
	response, ok := w.p.Call(w.Store, &r, w.Timeout, func(m sim.Message) bool { return m.(*objectstore.Response).ID == r.ID })
	if !ok {
		return &objectstore.Response{Code: "Timeout"}
	}
	return response.(*objectstore.Response)
}

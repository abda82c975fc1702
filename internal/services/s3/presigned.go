package s3

import (
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/models/objectstore"
)

const maxPresignedSeconds = 7 * 24 * 60 * 60

// checkExpiry rejects a presigned URL that had expired when its request began.
func (x *exchange) checkExpiry() *objectstore.Response {
	var expiry int64 // in seconds since 1970
	switch q := x.Query; {
	case q.Has("X-Amz-Expires"):
		signed, dateErr := time.Parse("20060102T150405Z", q.Get("X-Amz-Date"))
		seconds, err := strconv.ParseUint(q.Get("X-Amz-Expires"), 10, 32)
		if dateErr != nil || err != nil || seconds > maxPresignedSeconds {
			return fail(400, "AuthorizationQueryParametersError",
				"X-Amz-Date must have the form 20060102T150405Z, and X-Amz-Expires be from 0 to %d seconds.", maxPresignedSeconds)
		}
		expiry = signed.Unix() + int64(seconds)
	case q.Has("Expires") && q.Has("Signature"): // version 2 of signatures
		expiry, _ = strconv.ParseInt(q.Get("Expires"), 10, 64) // an invalid date is denied, too
	default:
		return nil
	}
	if x.arrived.Unix() > expiry {
		return fail(403, "AccessDenied", "Request has expired")
	}
	return nil
}

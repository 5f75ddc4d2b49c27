package coap

import (
	"errors"
	"testing"
	"testing/synctest"

	"banyan/devices/devicetest"
	"banyan/devices/internal/mapping"

	"github.com/plgd-dev/go-coap/v3/message/codes"
)

// The library acknowledges a notification when its handler has returned.
func TestConfirmableNotificationWaitsForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		view, _ := mapping.NewView(nil, schema, "", 0)
		d, r := &device{view: view}, devicetest.NewRecorder(schema)
		r.Refuse(errors.New("the disk is full"))
		resume, returned := r.Stall(), make(chan struct{})
		go func() {
			defer close(returned)
			d.storeNotification(r, "/temp", answer{code: codes.Content, body: []byte("21")}, true)
		}()
		synctest.Wait()
		devicetest.Await(t, r, "temp:value 21 good")
		select {
		case <-returned:
			t.Error("the handler returned before the commit")
		default:
		}
		resume()
		<-returned
		if got := d.unstored.Load(); got != "/temp: the disk is full" {
			t.Errorf("the next poll would report %v", got)
		}
	})
}

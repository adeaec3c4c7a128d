// Checkout is a small shop without a database. Its README describes it.
package main

import (
	"cmp"
	"context"
	"errors"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"seriatim.invalid/seriatim"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	paymentTime, err := time.ParseDuration(cmp.Or(os.Getenv("PAYMENT_SECONDS"), "60") + "s")
	if err != nil {
		return err
	}
	endpoints := cmp.Or(os.Getenv("SERIATIM_ENDPOINTS"), "127.0.0.1:7101")
	client, err := seriatim.Open(seriatim.Config{Endpoints: strings.Split(endpoints, ",")})
	if err != nil {
		return err
	}
	defer client.Close()
	shop, err := OpenShop(ctx, client, paymentTime)
	if err != nil {
		return err
	}

	listener, err := net.Listen("tcp", "127.0.0.1:"+cmp.Or(os.Getenv("PORT"), "8080"))
	if err != nil {
		return err
	}
	worker := shop.Worker()
	if err := worker.Start(context.Background()); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	server := &http.Server{Handler: endReads(ctx, shop.Handler()), ReadHeaderTimeout: 10 * time.Second}
	ended := make(chan error, 2)
	go func() { ended <- server.Serve(listener) }()
	go func() { ended <- worker.Wait(context.Background()) }()
	log.Printf("The shop is at http://%s/", listener.Addr())
	select {
	case err = <-ended:
	case <-ctx.Done():
	}

	// The server stops first, because its calls need the worker.
	stop()
	last, cancel := context.WithTimeout(context.Background(), 2*callTimeout)
	defer cancel()
	return errors.Join(err, server.Shutdown(last), client.Shutdown(last))
}

// endReads ends the GET requests with ctx. A stream of events would otherwise delay the stop.
func endReads(ctx context.Context, handler http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			reading, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(ctx, cancel)()
			r = r.WithContext(reading)
		}
		handler.ServeHTTP(w, r)
	})
}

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
	server := &http.Server{Handler: shop.Handler(), ReadHeaderTimeout: 10 * time.Second}
	go server.Serve(listener)
	log.Printf("The shop is at http://%s/", listener.Addr())

	workerErr := shop.Worker().Run(ctx)
	server.Close() // The page repeats a request that has got no answer.
	last, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return errors.Join(workerErr, client.Shutdown(last))
}
